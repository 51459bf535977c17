#include "hadoop/native/yarn_settings.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "base/result.h"
#include "hadoop/native/java_parts.h"
#include "library/config/config_value.h"

namespace varve::hadoop {
namespace {

// Hadoop separates the entries of a list by commas or by lines.
std::vector<std::string> entries_of(std::string text) {
  std::ranges::replace(text, ',', ' ');
  std::istringstream entries(text);
  return {std::istream_iterator<std::string>(entries), {}};
}

// The library checks the texts later, as it does for a program.
Result<void> take_yarn_key(AllOptions& all, const OptionRow& option, const std::string& text) {
  if (option.kind == OptionRow::Kind::kText)
    option.set(all, text);
  else if (option.kind == OptionRow::Kind::kList)
    option.set(all, entries_of(text));
  else
    TRY(assign(all,
               {&option, option.parse(text), "yarn.resourcemanager.varve." + option.yarn_key}));
  return ok();
}

}  // namespace

Result<YarnSettings> YarnSettings::read(std::string_view bytes) {
  using Elector = ReplicaOptions::Elector;
  FieldReader in(bytes);
  AllOptions all;
  all.replica.address = in.bytes();
  all.replica.elector = in.number() != 0 ? Elector::kLeases : Elector::kCaller;
  const std::chrono::milliseconds pause_max(in.number());
  std::map<std::string, std::string> keys;
  while (in.has_more()) {
    const std::string key(in.bytes());
    keys[key] = in.bytes();
  }
  if (!in.is_complete())
    return fail(ErrorCode::kInvalidArgument, "the native library does not belong to this jar");
  // The other keys are those of the Java code, and those of other ResourceManagers.
  for (const OptionRow& option : option_table())
    if (!option.yarn_key.empty() && !keys[option.yarn_key].empty())
      TRY(take_yarn_key(all, option, keys[option.yarn_key]));
  return YarnSettings{all.engine, all.replica, all.node, pause_max, all.engine.store_lease};
}

}  // namespace varve::hadoop
