#include <capnp/schema-loader.h>
#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <memory>
#include <vector>

#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

constexpr std::uint64_t kSecret = 0xd1c5f0a7b2e39486;  // varve/varve.capnp

class SchemaOfTest : public testing::Test {
 protected:
  SchemaOfTest() : info_(Warehouse().schema()), words_(info_.compiled.size() / 8) {
    std::memcpy(words_.data(), info_.compiled.data(), info_.compiled.size());
    capnp::FlatArrayMessageReader message(kj::arrayPtr(words_.data(), words_.size()));
    for (auto node : message.getRoot<capnp::schema::CodeGeneratorRequest>().getNodes())
      loader_->load(node);
  }

  const SchemaInfo info_;
  std::vector<capnp::word> words_;
  const std::unique_ptr<capnp::SchemaLoader> loader_ = std::make_unique<capnp::SchemaLoader>();
};

TEST_F(SchemaOfTest, names_the_transaction_and_the_file) {
  EXPECT_EQ(info_.name, "warehouse");
  EXPECT_EQ(info_.transaction_type, capnp::typeId<warehouse::Change>());
  EXPECT_STREQ(loader_->get(info_.transaction_type).getShortDisplayName().cStr(), "Change");
}

TEST_F(SchemaOfTest, has_every_type_that_a_record_is_made_of) {
  const auto item = loader_->get(capnp::typeId<warehouse::Item>()).asStruct();
  const auto label = item.getFieldByName("labels").getType().asList().getStructElementType();
  EXPECT_EQ(label.getFieldByName("colour").getType().asEnum().getEnumerants().size(), 2u);
  const auto count =
      loader_->get(info_.transaction_type).asStruct().getFieldByName("count").getType().asStruct();
  EXPECT_EQ(count.getFields().size(), 2u);
  EXPECT_EQ(loader_->get(capnp::typeId<warehouse::Place>()).asStruct().getFields().size(), 3u);
}

TEST_F(SchemaOfTest, marks_secrets) {
  const auto price =
      loader_->get(capnp::typeId<warehouse::Item>()).asStruct().getFieldByName("price");
  ASSERT_EQ(price.getProto().getAnnotations().size(), 1u);
  EXPECT_EQ(price.getProto().getAnnotations()[0].getId(), kSecret);
}

TEST_F(SchemaOfTest, is_the_same_in_every_order_of_the_types) {
  EXPECT_EQ((schema_of<warehouse::Change, warehouse::Place, warehouse::Item>().compiled),
            (schema_of<warehouse::Change, warehouse::Item, warehouse::Place>().compiled));
}

}  // namespace
}  // namespace varve
