// Why programs get -fno-strict-aliasing. Without it, g++ 14.2 at -O2 makes this one free a text
// twice.
//
// The vector of the value and the text of the error begin at one address of the union. The compiler
// takes the two loads of that pointer for one, and gives it the vector's type. By that type it then
// concludes that Error's move constructor cannot change the pointer, and frees the old one.
// -fno-code-hoisting, -fno-tree-pre and -fno-ipa-modref each avoid that too. g++ 12.2 is right
// here.
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

namespace moved_result {

struct Error {
  explicit Error(std::string why) : text(std::move(why)) {}
  [[gnu::noinline]] Error(Error&& other) noexcept = default;
  Error& operator=(Error&&) = default;

  char code = 0;
  std::string text;
};
struct Member {
  long id;
  std::string address;
};
struct Value {
  long txid;
  std::vector<Member> members;
  int level;
};
using Result = tl::expected<Value, Error>;

[[gnu::noipa]] Result failure() {
  return tl::unexpected<Error>(Error(std::string(40, 'x')));
}
[[gnu::noipa]] bool has_text(std::optional<Result>& kept) {
  return kept && kept->error().text == std::string(40, 'x');
}
[[gnu::noipa, gnu::flatten]] bool moves_whole() {
  std::optional<Result> kept;
  has_text(kept);
  kept = failure();
  return has_text(kept);
}

}  // namespace moved_result

int main() {
  return moved_result::moves_whole() ? 0 : 1;
}
