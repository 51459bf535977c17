#include "store/http/hadoop_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/path.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "base/whole_file.h"
#include "store/http/http_client.h"

namespace varve {
namespace {

constexpr int kSubstitutionsMax = 20;
constexpr int kIncludeDepthMax = 16;
constexpr std::size_t kConfBytesMax = std::size_t{16} << 20;

std::string present_key(const std::string& key) {
  if (key == "fs.default.name") return "fs.defaultFS";
  if (key == "dfs.federation.nameservices") return "dfs.nameservices";
  if (key == "dfs.http.address") return "dfs.namenode.http-address";
  if (key == "dfs.https.address") return "dfs.namenode.https-address";
  return key;
}

std::string place_in(const std::string& file, const XmlElement& element) {
  return fmt::format("{}, line {}", file, element.line);
}

std::unexpected<Error> not_understood(const std::string& file, const XmlElement& element,
                                      std::string_view why) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", place_in(file, element), why));
}

bool has_inside(const XmlElement& element, std::string_view name) {
  return std::ranges::any_of(element.children, [&](const XmlElement& child) {
    return child.name == name || has_inside(child, name);
  });
}

// An element of a property beats an attribute, and a later element beats an earlier one. An empty
// element counts as a missing one.
void collect_fields(const XmlElement& element, std::map<std::string, std::string>& fields) {
  for (const XmlElement& child : element.children) {
    collect_fields(child, fields);
    if (!child.text.empty()) fields[child.name] = child.text;
  }
}

// The first ${NAME} whose name has no blank and no '$'. So an inner one comes before the outer one.
std::string_view first_variable(std::string_view value) {
  for (std::size_t at = value.find("${"); at != value.npos; at = value.find("${", at + 1)) {
    const std::size_t end = value.find_first_of("}$ ", at + 2);
    if (end != value.npos && end > at + 2 && value[end] == '}')
      return value.substr(at, end + 1 - at);
  }
  return {};
}

// NAME, NAME-DEFAULT, or NAME:-DEFAULT. The last form also takes the default for an empty variable.
std::optional<std::string> from_environment(const std::string& text) {
  const std::size_t dash = text.find('-');
  std::string name = text.substr(0, dash);
  const bool needs_text = dash != text.npos && name.ends_with(':');
  if (needs_text) name.pop_back();
  const char* value = std::getenv(name.c_str());
  if (value != nullptr && (*value != '\0' || !needs_text)) return value;
  if (dash == text.npos) return std::nullopt;
  return text.substr(dash + 1);
}

// file:/PATH and file:///PATH give their path. Empty: the text is another URL.
std::string included_path(const std::string& href) {
  const std::size_t colon = href.find(':');
  if (colon == href.npos || href.find('/') < colon) return href;
  const bool has_host = href.starts_with("file://") && !href.starts_with("file:///");
  if (!href.starts_with("file:/") || has_host || href.find('%') != href.npos) return "";
  return href.substr(colon + 1);
}

}  // namespace

HadoopSettings HadoopSettings::read(const std::string& folder) {
  HadoopSettings settings;
  if (folder.empty()) return settings;
  settings.folder_ = folder;
  const auto add = [&settings](const char* name) {
    const Result<bool> done = settings.read_file(settings.folder_ / name, 0);
    if (!done && !settings.unread_file_) settings.unread_file_ = done.error();
  };
  add("core-site.xml");
  // Hadoop reads the defaults of HDFS here, so they replace these values of core-site.xml.
  for (const auto& [key, value] : {std::pair{"dfs.namenode.http-address", "0.0.0.0:9870"},
                                   {"dfs.namenode.https-address", "0.0.0.0:9871"},
                                   {"dfs.http.policy", "HTTP_ONLY"}})
    settings.set(key, {value, "hdfs-default.xml"});
  add("hdfs-site.xml");
  return settings;
}

// --- Files ---

Result<bool> HadoopSettings::read_file(const Path& path, int depth) {
  const std::string& file = path.string();
  const Result<std::string> text = read_whole_file(file, kConfBytesMax);
  if (!text && text.error().code() == ErrorCode::kNotFound) return false;
  if (!text)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("reading {}: {}", file, text.error().text()));
  const Result<XmlElement> root = read_xml(*text);
  if (!root)
    return fail(ErrorCode::kInvalidArgument, fmt::format("{}, {}", file, root.error().text()));
  TRY(take(*root, file, depth));
  return true;
}

Result<void> HadoopSettings::take(const XmlElement& element, const std::string& file, int depth) {
  if (element.name == "include") return include(element, file, depth);
  if (element.name == "fallback")
    return not_understood(file, element, "a fallback is outside an include");
  if (element.name != "property") {
    for (const XmlElement& child : element.children) TRY(take(child, file, depth));
    return ok();
  }
  if (has_inside(element, "property") || has_inside(element, "include"))
    return not_understood(file, element, "a property has a property or an include inside");
  std::map<std::string, std::string> fields = element.attributes;
  collect_fields(element, fields);
  const std::string key = present_key(std::string(trimmed(fields["name"])));
  if (fields.contains("value")) set(key, {fields["value"], place_in(file, element)});
  if (fields["final"] == "true") final_.insert(key);
  return ok();
}

Result<void> HadoopSettings::include(const XmlElement& element, const std::string& file,
                                     int depth) {
  if (!element.attributes.contains("href")) return ok();
  const std::string path = included_path(element.attributes.at("href"));
  const auto skip = [&](std::string_view why) {
    if (!skipped_include_) skipped_include_ = not_understood(file, element, why).error();
    return ok();
  };
  if (path.empty()) return skip("the include names no local file");
  if (depth == kIncludeDepthMax)
    return not_understood(file, element, "the includes form a cycle, or are nested too deeply");
  // Hadoop looks in the top folder, also for an include of an included file.
  ASSIGN_OR_RETURN(const bool is_found, read_file(resolved(folder_, path), depth + 1));
  // Hadoop would read the inner file too, which the author cannot have meant.
  if (is_found && has_inside(element, "include"))
    return not_understood(file, element, "a fallback that is not needed has an include");
  if (is_found) return ok();
  const auto fallback = std::ranges::find(element.children, "fallback", &XmlElement::name);
  if (fallback == element.children.end())
    return skip(fmt::format("the included file {} does not exist", printable_line(path)));
  for (const XmlElement& child : fallback->children) TRY(take(child, file, depth));
  return ok();
}

void HadoopSettings::set(const std::string& key, Setting setting) {
  if (!final_.contains(key)) settings_[key] = std::move(setting);
}

// --- Values ---

std::optional<std::string> HadoopSettings::variable(const std::string& name) const {
  constexpr std::string_view kEnvironment = "env.";
  std::optional<std::string> value;
  if (name.starts_with(kEnvironment)) value = from_environment(name.substr(kEnvironment.size()));
  const auto setting = settings_.find(present_key(name));
  if (!value && setting != settings_.end()) value = setting->second.value;
  return value;
}

Result<std::string> HadoopSettings::get(const std::string& key) const {
  std::string value = has(key) ? settings_.at(key).value : "";
  for (int count = 0; count < kSubstitutionsMax; ++count) {
    const std::string_view found = first_variable(value);
    if (found.empty()) return std::string(trimmed(value));
    const std::optional<std::string> text =
        variable(std::string(found.substr(2, found.size() - 3)));
    if (!text)
      return fail(refusal(key, fmt::format("has {}, which is neither in these files nor in the "
                                           "environment; Varve knows no system property of Java",
                                           printable_line(found))));
    value.replace(static_cast<std::size_t>(found.data() - value.data()), found.size(), *text);
  }
  return fail(refusal(key, "has variables that form a cycle, or too many variables"));
}

// A line end separates two items as a comma does.
Result<std::vector<std::string>> HadoopSettings::list(const std::string& key) const {
  ASSIGN_OR_RETURN(std::string value, get(key));
  std::ranges::replace(value, '\n', ',');
  std::vector<std::string> items;
  std::istringstream text(value);
  for (std::string item; std::getline(text, item, ',');) {
    item = std::string(trimmed(item));
    if (!item.empty() && std::ranges::count(items, item) == 0) items.push_back(item);
  }
  return items;
}

Error HadoopSettings::refusal(const std::string& key, std::string_view why) const {
  return {ErrorCode::kInvalidArgument,
          fmt::format("{}: {} {}", settings_.at(key).place, printable_line(key), why)};
}

}  // namespace varve
