#include "store/http/bucket_problems.h"

#include <fmt/format.h>

#include <bit>

#include "store/http/xml_texts.h"

namespace varve {
namespace {

constexpr std::size_t kUnsafeObjectsKeptMax = 100;

// A rule may choose objects by their folder and by their size.
std::string kind_of_object(const std::string& path, std::size_t size) {
  return fmt::format("{} {}", path.substr(0, path.rfind('/')), std::bit_width(size / 4096));
}

// From: expiry-date="Fri, 29 Jan 2027 00:00:00 GMT", rule-id="month"
std::string quoted_rule_id(const std::string& expiration) {
  constexpr std::string_view kField = "rule-id=";
  const std::size_t field = expiration.find(kField);
  if (field == std::string::npos) return "without a name";
  return printable_line(expiration.substr(field + kField.size()));
}

// Empty: the class keeps an object safe and readable.
std::string unsafe_class_in(const HttpAnswer& answer) {
  if (answer.status == 403 && XmlTexts(answer.body).first("Code") == "InvalidObjectState")
    return "for archives";
  const std::string name = answer.header("x-amz-storage-class");
  // A restored object of the first two is readable for some days only.
  return name == "GLACIER" || name == "DEEP_ARCHIVE" || name == "REDUCED_REDUNDANCY" ? name : "";
}

}  // namespace

void BucketProblems::take(const S3Request& request, const HttpAnswer& answer) {
  const std::string unsafe_class = unsafe_class_in(answer);
  const std::lock_guard lock(mutex_);
  if (answer.is_success() || answer.status == 404) unsafe_classes_.erase(request.path);
  if (!unsafe_class.empty() && unsafe_classes_.size() < kUnsafeObjectsKeptMax)
    unsafe_classes_[request.path] = unsafe_class;
  if (answer.is_success() && request.method != "DELETE") {
    take_rule(request.path, request.method == "PUT" ? request.body.size() : answer.body.size(),
              answer.header("x-amz-expiration"));
  }
}

// A server announces no rule that removes only old versions.
void BucketProblems::take_rule(const std::string& path, std::size_t size,
                               const std::string& expiration) {
  const std::string kind = kind_of_object(path, size);
  const bool expires = expiration.find("expiry-date") != std::string::npos;
  const std::string id = expires ? quoted_rule_id(expiration) : "";
  // A rule is gone when it spares a kind of object that it has hit.
  std::erase_if(rules_,
                [&](const auto& rule) { return rule.first != id && rule.second.contains(kind); });
  if (expires) rules_[id].insert(kind);
}

std::vector<std::string> BucketProblems::lines() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> lines;
  lines.reserve(rules_.size() + 1);
  for (const auto& [id, kinds] : rules_) {
    lines.push_back(
        fmt::format("the bucket's lifecycle rule {} lets objects of this path expire; remove the "
                    "rule, or limit it to other paths or to old versions",
                    id));
  }
  if (!unsafe_classes_.empty()) {
    lines.push_back(
        fmt::format("objects of this path are in the storage class {}, which may lose them or "
                    "refuse to read them; copy them to STANDARD, and remove the rule that moves "
                    "them",
                    unsafe_classes_.begin()->second));
  }
  return lines;
}

}  // namespace varve
