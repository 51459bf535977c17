// What the engine asks of a state machine before anything is durable.
#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <stdexcept>
#include <thread>

#include "base/bytes.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "varve/capnp.h"
#include "varve/engine.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class EngineValidationTest : public ::testing::Test {
 protected:
  EngineValidationTest() {
    options_.journal = "file://" + directory_.path() + "/journal";
    options_.create_if_missing = true;
    options_.segment_bytes_max = 1u << 20;
    options_.disk_reserve_bytes = 1u << 20;
  }
  Result<void> open() {
    auto engine = Engine::open(options_, machine_);
    if (!engine) return fail(engine.error());
    engine_ = std::move(*engine);
    return {};
  }

  TempDirectory directory_;
  Options options_;
  LedgerMachine machine_;
  std::unique_ptr<Engine> engine_;
};

TEST_F(EngineValidationTest, a_refused_transaction_fails_alone_and_is_never_applied) {
  std::thread::id validated_on;
  machine_.validator = [&](Bytes transaction) -> Result<void> {
    validated_on = std::this_thread::get_id();
    if (as_text(transaction) == "start job 7")
      return fail(ErrorCode::kInvalidArgument, "there is no job 7");
    if (as_text(transaction) == "throw") throw std::runtime_error("never mind");
    return {};
  };
  ASSERT_TRUE(open());
  auto first = engine_->submit(as_bytes("one"));
  auto refused = engine_->submit(as_bytes("start job 7"));
  auto thrown = engine_->submit(as_bytes("throw"));
  auto last = engine_->submit(as_bytes("two"));
  EXPECT_TRUE(first.get());
  EXPECT_TRUE(last.get());
  EXPECT_EQ(validated_on, std::this_thread::get_id());
  const Result<Committed> answer = refused.get();
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(answer.error().text(), HasSubstr("there is no job 7"));
  EXPECT_THAT(thrown.get().error().text(), HasSubstr("never mind"));
  EXPECT_EQ(engine_->status().role, Status::Role::kActive);
  ASSERT_TRUE(engine_->close());
  EXPECT_THAT(machine_.entries(), ElementsAre("one", "two"));
}

// A schema with one type: `type`, a struct or an enum.
std::string compiled_schema(std::uint64_t type, bool is_struct) {
  capnp::MallocMessageBuilder message;
  auto node = message.initRoot<capnp::schema::CodeGeneratorRequest>().initNodes(1)[0];
  node.setId(type);
  is_struct ? static_cast<void>(node.initStruct()) : static_cast<void>(node.initEnum());
  const auto words = capnp::messageToFlatArray(message);
  return {reinterpret_cast<const char*>(words.begin()), words.asBytes().size()};
}

TEST_F(EngineValidationTest, a_schema_that_is_none_keeps_the_engine_from_opening) {
  const std::vector<std::pair<SchemaInfo, const char*>> cases{
      {{"nonsense", 7, "jobs"}, "is no compiled schema"},
      {{"more nonsense, of whole words...", 7, "jobs"}, "is no compiled schema"},
      {{std::string(8, '\0'), 7, "jobs"}, "is no compiled schema"},
      {{compiled_schema(7, true) + "x", 7, "jobs"}, "is no compiled schema"},
      {{compiled_schema(7, true), 8, "jobs"},
       "does not have the transaction_type 0x0000000000000008"},
      {{compiled_schema(7, false), 7, "jobs"}, "which is no struct"},
  };
  for (const auto& [info, why] : cases) {
    machine_.info = info;
    const Result<void> opened = open();
    ASSERT_FALSE(opened) << why;
    EXPECT_EQ(opened.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_THAT(opened.error().text(),
                AllOf(HasSubstr("\"jobs\""), HasSubstr(why), HasSubstr("capnp compile -o-")));
    EXPECT_FALSE(std::filesystem::exists(directory_.path() + "/journal")) << "nothing was made";
  }
  machine_.info = {compiled_schema(7, true), 7, "jobs"};
  const Result<void> opened = open();
  EXPECT_TRUE(opened) << opened.error().text();
}

// Any struct will do: those of Cap'n Proto's own schema are there.
using capnp::schema::Annotation;

TEST(CapnpMessages, are_read_back_and_checked) {
  capnp::MallocMessageBuilder message;
  auto annotation = message.initRoot<Annotation>();
  annotation.setId(42);
  annotation.initValue().setText("a text of several words");
  const MessageBytes bytes(annotation);
  const MessageBytes same(annotation.asReader());
  EXPECT_EQ(as_text(bytes.bytes()), as_text(same.bytes()));
  MessageView view(bytes.bytes());
  EXPECT_EQ(view.root<Annotation>().getId(), 42u);
  EXPECT_STREQ(view.root<Annotation>().getValue().getText().cStr(), "a text of several words");
  const Result<void> checked = check_message<Annotation>(bytes.bytes());
  EXPECT_TRUE(checked) << checked.error().text();
  const std::string shifted = "x" + std::string(as_text(bytes.bytes()));
  EXPECT_TRUE(check_message<Annotation>(as_bytes(shifted).subspan(1)));
}

TEST(CapnpMessages, of_another_encoding_are_refused) {
  capnp::MallocMessageBuilder message;
  auto annotation = message.initRoot<Annotation>();
  annotation.setId(42);
  annotation.initValue().setText("a text of several words");
  const auto array = capnp::messageToFlatArray(message);
  const Bytes with_table = std::as_bytes(std::span(array.begin(), array.size()));
  const Result<void> checked = check_message<Annotation>(with_table);
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().text(),
              AllOf(HasSubstr("no Annotation"), HasSubstr("segment table")));

  const MessageBytes good(annotation);
  EXPECT_FALSE(check_message<Annotation>({}));
  EXPECT_FALSE(check_message<Annotation>(good.bytes().first(good.bytes().size() - 1)));
  EXPECT_FALSE(check_message<Annotation>(good.bytes().first(good.bytes().size() - 8)));
  const std::string longer = std::string(as_text(good.bytes())) + std::string(8, '\0');
  EXPECT_FALSE(check_message<Annotation>(as_bytes(longer)));
  EXPECT_FALSE(check_message<Annotation>(as_bytes("nonsense, 24 bytes of it")));
}

}  // namespace
}  // namespace varve
