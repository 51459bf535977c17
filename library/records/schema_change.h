// Finds a difference between two schemas that gives stored bytes another meaning (protocol R103).
// Either schema may be the newer one. All that Cap'n Proto allows passes: new fields, members and
// enumerants, other names, a group or a new union around fields, a list that becomes one of
// structs, and a type that becomes generic.
//
// Threads: any.
// Errors:  the schemas are not trusted, and the work is bounded. A schema that cannot be read, and
//          a type that it lacks, show no difference.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

// The ids of one struct in both schemas.
struct TypeInBoth {
  std::uint64_t stored = 0;
  std::uint64_t own = 0;
};

// `stored`, `own`: as SchemaInfo::compiled. The result names the field and both values:
// "Queue.limit has the default 10 in the stored schema, and 20 in this program".
// A name at another ordinal counts too, because stored values would get another name.
std::optional<std::string> change_of_meaning(std::string_view stored, std::string_view own,
                                             const std::vector<TypeInBoth>& types);

}  // namespace varve
