// Stored checksums and images depend on these bytes, so they must be those of Cap'n Proto.
#include "library/records/canonical_copy.h"

#include <capnp/any.h>
#include <capnp/orphan.h>
#include <capnp/schema.capnp.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>

#include "library/records/canonical_form.h"
#include "library/records/changed_in_place.h"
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
  // Changes one number, clears or moves one pointer, or does nothing, at any depth.
  void touch(capnp::AnyStruct::Builder made) {
    auto data = made.getDataSection();
    if (below(3) == 0 && data.size() > 0) {
      auto word = data.slice(data.size() - 8, data.size());
      if (below(4) == 0)
        std::ranges::fill(word, 0);
      else
        data[below(static_cast<unsigned>(data.size()))] = static_cast<kj::byte>(below(2));
      return;
    }
    touch_one_of(made.getPointerSection());
  }
  // Calls `use` with some of the structs below this one.
  void pick(capnp::AnyStruct::Reader root,
            const std::function<void(capnp::AnyStruct::Reader)>& use) {
    use(root);
    for (const auto pointer : root.getPointerSection()) {
      if (pointer.isStruct()) pick(pointer.getAs<capnp::AnyStruct>(), use);
      if (!pointer.isList()) continue;
      const auto list = pointer.getAs<capnp::AnyList>();
      if (list.size() > 0 && list.getElementSize() != capnp::ElementSize::BIT)
        pick(list.as<capnp::List<capnp::AnyStruct>>()[below(list.size())], use);
    }
  }
  unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }

 private:
  void touch_one_of(capnp::List<capnp::AnyPointer>::Builder pointers) {
    if (pointers.size() == 0) return;
    auto pointer = pointers[below(pointers.size())];
    if (below(20) == 0) return pointer.clear();
    if (below(20) == 0) {
      auto moved = pointer.disown();
      return pointers[below(pointers.size())].adopt(kj::mv(moved));
    }
    if (pointer.isStruct()) return touch(pointer.getAs<capnp::AnyStruct>());
    if (!pointer.isList()) return;
    auto list = pointer.getAs<capnp::AnyList>();
    if (list.size() == 0) return;
    const unsigned at = below(list.size());
    if (list.getElementSize() == capnp::ElementSize::INLINE_COMPOSITE)
      touch(list.as<capnp::List<capnp::AnyStruct>>()[at]);
    if (list.getElementSize() == capnp::ElementSize::POINTER)
      touch_one_of(list.as<capnp::List<capnp::AnyPointer>>());
    if (list.getElementSize() == capnp::ElementSize::BIT)
      list.as<capnp::List<bool>>().set(at, below(2) == 0);
    if (list.getElementSize() == capnp::ElementSize::BYTE)
      list.as<capnp::List<std::uint8_t>>().set(at, static_cast<std::uint8_t>(below(256)));
  }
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

TEST(ChangedInPlace, gives_the_bytes_of_a_canonical_copy_or_leaves_the_draft_alone) {
  unsigned changed = 0;
  unsigned declined = 0;
  for (unsigned seed = 0; seed < 30'000; ++seed) {
    AnyMessage any(seed);
    capnp::MallocMessageBuilder message;
    any.fill(message.getRoot<capnp::AnyPointer>().initAsAnyStruct(seed % 3, seed % 5), 4);
    const CanonicalCopy old(message);
    RecordDraft draft(old.bytes(), 8);
    // As a typed builder does, this moves a root that is smaller than the schema's.
    if (seed % 2 == 0) draft.getRoot<capnp::schema::Annotation>();
    for (unsigned left = 1 + any.below(3); left > 0; --left)
      any.touch(draft.getRoot<capnp::AnyStruct>());
    const CanonicalCopy expected(draft);
    const Bytes found = changed_in_place(draft, old.bytes());
    ASSERT_TRUE(
        std::ranges::equal(found.empty() ? CanonicalCopy(draft).bytes() : found, expected.bytes()))
        << seed;
    declined += found.empty() ? 1 : 0;
    changed += found.empty() || std::ranges::equal(found, old.bytes()) ? 0 : 1;
  }
  EXPECT_GT(changed, 3000U);
  EXPECT_GT(declined, 3000U);
}

TEST(CanonicalPart, equals_that_of_the_library_for_each_struct_of_a_message) {
  unsigned copied = 0;
  for (unsigned seed = 0; seed < 5000; ++seed) {
    AnyMessage any(seed);
    capnp::MallocMessageBuilder message(seed % 4 == 0 ? 20 : 10'000);
    any.fill(message.getRoot<capnp::AnyPointer>().initAsAnyStruct(seed % 3, seed % 5), 5);
    const CanonicalCopy canonical(message);
    const auto check_in = [&](Bytes whole) {
      return [&, whole](capnp::AnyStruct::Reader part) {
        PartWords words;
        if (!copy_canonical_part(whole, part, words)) return;
        ++copied;
        EXPECT_TRUE(std::ranges::equal(std::as_bytes(std::span(words.data(), words.size())),
                                       bytes_of_words(part.canonicalize())))
            << seed;
      };
    };
    any.pick(capnp::readMessageUnchecked<capnp::AnyStruct>(
                 reinterpret_cast<const capnp::word*>(canonical.bytes().data())),
             check_in(canonical.bytes()));
    const auto first = message.getSegmentsForOutput()[0];
    // The first segment of a builder has gaps, zeros at the ends, and pointers to other segments.
    any.pick(message.getRoot<capnp::AnyStruct>().asReader(),
             check_in(std::as_bytes(std::span(first.begin(), first.size()))));
  }
  EXPECT_GT(copied, 10'000U);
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
