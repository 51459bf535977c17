// Stored checksums and images depend on these bytes, so they must be those of Cap'n Proto.
#include "library/records/canonical_copy.h"

#include <capnp/any.h>
#include <capnp/orphan.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "library/records/canonical_form.h"
#include "library/records/message_shape.h"
#include "library/records/record_draft.h"

namespace varve {
namespace {

// Makes each kind of object, with many zeros, and replaces or moves some objects.
class AnyMessage {
 public:
  explicit AnyMessage(unsigned seed) : random_(seed) {}

  void fill(capnp::AnyStruct::Builder made, unsigned depth) {
    for (kj::byte& byte : made.getDataSection())
      if (below(12) == 0) byte = static_cast<kj::byte>(below(256));
    auto pointers = made.getPointerSection();
    for (unsigned i = 0; i < pointers.size(); ++i) fill(pointers[i], depth);
  }
  unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }

 private:
  void fill(capnp::AnyPointer::Builder pointer, unsigned depth) {
    const auto size = [this] { return static_cast<std::uint16_t>(below(4)); };
    switch (depth == 0 ? 0 : below(9)) {
      case 1:
      case 2:
        return fill(pointer.initAsAnyStruct(size(), size()), depth - 1);
      case 3: {
        auto structs = pointer.initAsListOfAnyStruct(size(), size(), below(4));
        for (unsigned i = 0; i < structs.size(); ++i) fill(structs[i], depth - 1);
        return;
      }
      case 4: {
        auto pointers = pointer.initAsAnyList(capnp::ElementSize::POINTER, below(4))
                            .as<capnp::List<capnp::AnyPointer>>();
        for (unsigned i = 0; i < pointers.size(); ++i) fill(pointers[i], depth - 1);
        return;
      }
      case 5:
        return fill_numbers<bool>(pointer);
      case 6:
        return below(2) == 0 ? fill_numbers<std::uint8_t>(pointer)
                             : fill_numbers<std::uint32_t>(pointer);
      case 7:
        pointer.initAsAnyList(static_cast<capnp::ElementSize>(below(6)), below(20));
        return;
      case 8:  // an orphan can get a pointer of two words
        fill(pointer, depth - 1);
        if (auto moved = pointer.disown(); below(4) > 0) pointer.adopt(kj::mv(moved));
        return;
      default:
        return;
    }
  }
  template <typename Number>
  void fill_numbers(capnp::AnyPointer::Builder pointer) {
    auto list = pointer.initAs<capnp::List<Number>>(below(below(8) == 0 ? 400 : 20));
    for (unsigned i = 0; i < list.size(); ++i) list.set(i, static_cast<Number>(below(2)));
  }

  std::mt19937 random_;
};

bool is_as_canonicalized(capnp::MessageBuilder& message) {
  const CanonicalCopy copy(message);
  const auto expected = message.getRoot<capnp::AnyStruct>().asReader().canonicalize();
  return std::ranges::equal(copy.bytes(), bytes_of_words(expected));
}

TEST(CanonicalCopy, equals_that_of_the_library_in_any_segments) {
  for (unsigned seed = 0; seed < 5000; ++seed) {
    AnyMessage any(seed);
    capnp::MallocMessageBuilder message(seed % 2 == 0 ? 1 + any.below(8) : 1000,
                                        capnp::AllocationStrategy::FIXED_SIZE);
    any.fill(message.getRoot<capnp::AnyPointer>().initAsAnyStruct(seed % 3, seed % 5), 5);
    ASSERT_TRUE(is_as_canonicalized(message)) << seed;
  }
}

TEST(RecordDraft, keeps_its_record_and_takes_each_change) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    AnyMessage any(seed);
    capnp::MallocMessageBuilder message;
    any.fill(message.getRoot<capnp::AnyPointer>().initAsAnyStruct(seed % 3, seed % 5), 5);
    const CanonicalCopy record(message);
    RecordDraft of_bytes(record.bytes(), 0);
    RecordDraft of_reader(message.getRoot<capnp::AnyStruct>().asReader(), 0);
    for (RecordDraft* draft : {&of_bytes, &of_reader}) {
      ASSERT_TRUE(std::ranges::equal(CanonicalCopy(*draft).bytes(), record.bytes())) << seed;
      any.fill(draft->getRoot<capnp::AnyStruct>(), 5);
      ASSERT_TRUE(is_as_canonicalized(*draft)) << seed;
    }
  }
}

TEST(CanonicalForm, a_request_that_nests_too_deeply_hears_the_limit) {
  capnp::MallocMessageBuilder message;
  auto pointer = message.getRoot<capnp::AnyPointer>();
  for (int level = 0; level < 70; ++level)
    pointer = pointer.initAsAnyStruct(0, 1).getPointerSection()[0];
  EXPECT_EQ(defect_of_form(CanonicalCopy(message).bytes()),
            "it nests 70 levels deep, and the limit is 64");
}

}  // namespace
}  // namespace varve
