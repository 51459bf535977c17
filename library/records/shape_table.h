// Which bits and pointers the structs of a Cap'n Proto schema have. MessageShape walks messages
// along this table.
//
// Invariant: each index is within its vector, and groups form no cycle.
#pragma once

#include <capnp/schema.capnp.h>

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

struct ShapeTable {
  // The elements of a list, by their numbers in a list's pointer.
  enum class Encoding : std::uint8_t { kVoid, kBit, kByte, kTwo, kFour, kEight, kPointer, kStruct };

  // What a pointer leads to.
  struct Target {
    enum class Kind : std::uint8_t { kAny, kAnyStruct, kAnyList, kText, kData, kStruct, kList };
    Kind kind = Kind::kAny;
    std::uint32_t index = 0;  // into `structs`: the struct, or the element of the list
    auto operator<=>(const Target&) const = default;
  };
  struct PointerField {
    std::uint32_t offset = 0;
    Target target;
    std::string name;
  };
  struct EnumField {
    std::uint32_t offset = 0;  // in units of 16 bits
    std::uint16_t usual = 0;   // the default, with which the value is XORed
    std::uint32_t enumerants = 0;
    std::string name;
  };
  struct Bits {
    std::uint32_t word = 0;
    std::uint64_t mask = 0;
  };
  struct Member {
    std::uint32_t group = 0;
    bool is_group = false;
    // What only other members of the union have.
    std::vector<Bits> other_bits;
    std::vector<std::uint32_t> other_pointers;
  };
  struct Union {
    std::uint32_t offset = 0;     // of the discriminant, in units of 16 bits
    std::vector<Member> members;  // by discriminant
    std::vector<std::uint32_t> pointers;
  };
  // Fields that exist together: those of a struct outside its unions, or those of one member.
  struct Group {
    std::vector<PointerField> pointers;
    std::vector<EnumField> enums;
    std::vector<Union> unions;
  };
  // The element of a list of numbers or pointers is a struct with that one field.
  struct Struct {
    Encoding encoding = Encoding::kStruct;
    std::vector<std::uint64_t> known_bits;  // by word
    std::uint32_t pointer_count = 0;
    std::uint32_t group = 0;
  };

  std::string name;             // of the root
  std::vector<Struct> structs;  // the root first
  std::vector<Group> groups;    // an empty one first
};

// Gives the bytes of SchemaInfo::compiled to `use` as a message. It stops where they are malformed.
void read_compiled(std::string_view compiled,
                   const std::function<void(capnp::schema::CodeGeneratorRequest::Reader)>& use);

// `compiled`: as SchemaInfo::compiled. The bytes are not trusted, and the work is bounded.
// nullopt: they are malformed or too large, or `root` is no struct in them.
std::optional<ShapeTable> make_shape_table(std::string_view compiled, std::uint64_t root);

}  // namespace varve
