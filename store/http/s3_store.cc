// The back end for s3://. A create is a PUT with "If-None-Match: *", and every read is fresh.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "store/http/aws_keys.h"
#include "store/http/xml_texts.h"

namespace varve {
namespace {

// What the answers of S3 announce about the fate of objects, and can lose a journal.
//
// Threads: any.
class BucketProblems {
 public:
  // For each answer about the current version of one object.
  void take(const S3Request& request, const HttpAnswer& answer);
  // One for each problem, with the remedy.
  std::vector<std::string> lines() const;

 private:
  void take_rule(const std::string& path, std::size_t size, const std::string& expiration);

  mutable std::mutex mutex_;                            // for all below
  std::map<std::string, std::set<std::string>> rules_;  // with the kinds of objects that they hit
  std::map<std::string, std::string> unsafe_classes_;   // by object
};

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

// Keys are looked for again this long before they expire.
constexpr std::time_t kKeyMarginSeconds = 300;
constexpr std::time_t kKeyRetrySeconds = 10;
// A server that refuses the keys is answered by at most one search for new ones in this time.
constexpr auto kKeySearchPause = std::chrono::seconds(1);
// A server may reset the connection while it refuses a larger body, and then its answer is lost.
constexpr std::size_t kSmallBodyBytes = std::size_t{64} << 10;

// A write that conflicts with another one is sent again after these pauses, for about 5 s.
constexpr auto kFirstConflictPause = std::chrono::milliseconds(10);
constexpr auto kLongestConflictPause = std::chrono::milliseconds(500);
constexpr int kConflictRetriesMax = 15;

// kExpired: the server refuses the keys, and others may come. kBusy: the request has met another
// one, and had no effect.
struct S3Refusal {
  std::string_view code;
  ErrorCode meaning;
  std::string_view text;
};

constexpr std::string_view kWrongRegion = "the bucket is in another region; set AWS_REGION";
constexpr std::string_view kQuotaUsed = "the bucket's quota is used up";
constexpr std::string_view kConflict = "another request for this object is in flight";
constexpr std::string_view kDamagedRequest = "the request was corrupted in transit";
constexpr auto kS3Refusals = std::to_array<S3Refusal>({
    {"NoSuchKey", ErrorCode::kNotFound, "there is no such object"},
    {"NoSuchBucket", ErrorCode::kInvalidArgument, "the bucket does not exist; make it first"},
    {"InvalidAccessKeyId", ErrorCode::kExpired, "the server does not know the key's id"},
    {"SignatureDoesNotMatch", ErrorCode::kExpired, "the secret key is wrong"},
    {"ExpiredToken", ErrorCode::kExpired, "the keys have expired"},
    {"InvalidToken", ErrorCode::kExpired, "the session token is wrong"},
    {"TokenRefreshRequired", ErrorCode::kExpired, "the keys have expired"},
    {"ConditionalRequestConflict", ErrorCode::kBusy, kConflict},
    {"OperationAborted", ErrorCode::kBusy, kConflict},
    // A process that was stopped while it sent a request gets this too.
    {"RequestTimeTooSkewed", ErrorCode::kIo, "this machine's clock is far from the server's"},
    {"RequestTimeout", ErrorCode::kIo, "the request came too slowly"},
    {"IncompleteBody", ErrorCode::kIo, "the request was truncated"},
    {"XAmzContentSHA256Mismatch", ErrorCode::kIo, kDamagedRequest},
    {"BadDigest", ErrorCode::kIo, kDamagedRequest},
    {"PermanentRedirect", ErrorCode::kInvalidArgument, kWrongRegion},
    {"AuthorizationHeaderMalformed", ErrorCode::kInvalidArgument, kWrongRegion},
    {"IllegalLocationConstraintException", ErrorCode::kInvalidArgument, kWrongRegion},
    {"NotImplemented", ErrorCode::kInvalidArgument, "the store has no conditional writes"},
    {"InvalidObjectState", ErrorCode::kPermission,
     "the object is in a storage class for archives; restore it"},
    {"EntityTooLarge", ErrorCode::kTooLarge, "the object is too large"},
    {"QuotaExceeded", ErrorCode::kNoSpace, kQuotaUsed},
    {"XMinioAdminBucketQuotaExceeded", ErrorCode::kNoSpace, kQuotaUsed},
});

// Amazon's documents and clients take these codes for passing, with any status. S3 also hands on
// the codes of KMS, behind a prefix. So one of these words anywhere in a code is enough.
bool is_passing_code(const std::string& code) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"Throttl", "SlowDown", "TooManyRequests", "LimitExceeded", "ThroughputExceeded", "Busy",
       "Timeout", "Unavailable", "Internal", "PriorRequestNotComplete", "TransactionInProgress",
       "IDPCommunicationError", "RequestExpired", "RequestInTheFuture", "TemporaryRedirect"});
  return std::ranges::any_of(
      kWords, [&](std::string_view word) { return code.find(word) != std::string::npos; });
}

// Only the code is shown: the rest of such an answer may repeat the key's id and the token.
Error error_of_s3(const HttpAnswer& answer) {
  const std::string code = XmlTexts(answer.body).first("Code");
  const long status = answer.status;
  const auto error = [&](ErrorCode meaning, std::string_view text) {
    return Error(meaning, fmt::format("{} (HTTP {}{}{})", text, status, code.empty() ? "" : " ",
                                      printable_line(code)));
  };
  const auto* known = std::ranges::find(kS3Refusals, code, &S3Refusal::code);
  const std::string region = printable_line(answer.header("x-amz-bucket-region"));
  if (known != kS3Refusals.end() && known->text == kWrongRegion && !region.empty())
    return error(known->meaning, fmt::format("{} to {}", kWrongRegion, region));
  if (known != kS3Refusals.end()) return error(known->meaning, known->text);
  if (status == 412) return error(ErrorCode::kExists, "the object exists");
  if (status == 507) return error(ErrorCode::kNoSpace, "the store is full");
  const bool passes = is_passing_code(code) || status == 307 || status == 408 || status == 409 ||
                      status == 429 || status >= 499;
  if (passes) return error(ErrorCode::kIo, "the server cannot do that now");
  if (status == 401 || status == 403) {
    return error(ErrorCode::kPermission,
                 "a permission is missing; the key needs s3:GetObject, s3:PutObject, "
                 "s3:DeleteObject and s3:ListBucket");
  }
  // A proxy answers so while the store behind it starts.
  if (code.empty()) return error(ErrorCode::kIo, "the answer is not one of S3; check endpoint=");
  return error(ErrorCode::kInvalidArgument, "the server refuses the request");
}

class S3Store final : public Store {
 public:
  S3Store(StoreAddress address, std::string region, AwsKeys keys, AbandonedCheck is_abandoned)
      : address_(std::move(address)),
        region_(std::move(region)),
        origin_(address_.endpoint),
        bucket_path_("/" + address_.hosts.front()),
        http_(find_aws_authorities(), ask_name_service, is_abandoned),
        is_private_(address_.open),
        keys_(std::move(keys)) {
    if (!origin_.empty()) return;
    // Amazon's certificates do not cover the host of a bucket with dots.
    const std::string& bucket = address_.hosts.front();
    if (bucket.find('.') == std::string::npos) bucket_path_.clear();
    origin_ = "https://" + (bucket_path_.empty() ? bucket + "." : "") + amazon_s3_host(region_);
  }

  Result<void> create(const std::string& name, Bytes bytes) override {
    return in_store(address_, "creating", name, put_new(name, bytes));
  }
  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    return in_store(address_, "writing", name, replace(name, bytes));
  }
  Result<StoreBytes> get(const std::string& name, StoreRead /*read*/) override {
    ASSIGN_OR_RETURN(HttpAnswer answer, in_store(address_, "reading", name,
                                                 ask({.method = "GET", .path = path_of(name)})));
    return std::move(answer.body);
  }
  Result<std::vector<std::string>> list(const std::string& folder,
                                        const std::string& after) override {
    return in_store(address_, "listing", folder, list_pages(folder, after));
  }
  Result<void> remove(const std::string& name) override {
    const Result<HttpAnswer> removed = ask({.method = "DELETE", .path = path_of(name)});
    if (removed || removed.error().code() == ErrorCode::kNotFound) return ok();
    return in_store<void>(address_, "removing", name, fail(removed.error()));
  }
  void cancel() override { http_.cancel(); }
  std::uint64_t reconnects() const override { return http_.broken_connections(); }
  void reroute() override { http_.reroute(); }
  std::vector<std::string> problems() const override {
    std::vector<std::string> lines = problems_.lines();
    lines.insert(lines.end(), key_problems_.begin(), key_problems_.end());
    return lines;
  }
  Result<std::vector<std::string>> stall_risks() override {
    return in_store(address_, "writing", "probe", try_to_remove_a_version());
  }

 private:
  using Versions = std::set<std::string>;

  std::string path_of(const std::string& name) const {
    return bucket_path_ + address_.path + "/" + name;
  }

  // The old keys stay in use while one call looks for new ones, and when it finds none.
  AwsKeys current_keys(bool refused) {
    const std::time_t now = std::time(nullptr);
    std::unique_lock lock(mutex_);
    const bool ending = keys_.expires && now + kKeyMarginSeconds > *keys_.expires;
    if (!refused && (!ending || std::abs(now - looked_at_) < kKeyRetrySeconds)) return keys_;
    if (refused && std::chrono::steady_clock::now() < next_search_) return keys_;
    if (refused) next_search_ = std::chrono::steady_clock::now() + kKeySearchPause;
    looked_at_ = now;
    lock.unlock();
    const Result<AwsKeys> found = find_aws_keys();
    lock.lock();
    if (found) keys_ = *found;
    return keys_;
  }

  // A conflict does not tell who has won. The next request gets that answer.
  Result<HttpAnswer> send(const S3Request& request) {
    std::chrono::milliseconds pause = kFirstConflictPause;
    for (int retries = 0;; ++retries) {
      Result<HttpAnswer> answer = send_once(request);
      if (answer || answer.error().code() != ErrorCode::kBusy) return answer;
      if (retries == kConflictRetriesMax) return fail(ErrorCode::kIo, answer.error().text());
      std::this_thread::sleep_for(pause);
      pause = std::min(2 * pause, kLongestConflictPause);
    }
  }

  Result<HttpAnswer> send_once(const S3Request& request) {
    std::string url = origin_ + url_escaped(request.path, "/");
    if (!request.query.empty()) url += "?" + url_query(request.query);
    Result<HttpAnswer> answer = http_.send({request.method, url, request.headers, request.body});
    if (!answer && answer.error().code() == ErrorCode::kBusy)
      return fail(ErrorCode::kIo, answer.error().text());
    if (!answer) return fail(answer.error());
    if (request.query.empty()) problems_.take(request, *answer);
    if (!answer->is_success()) return fail(error_of_s3(*answer));
    return answer;
  }

  Result<HttpAnswer> send_signed(S3Request request, const AwsKeys& keys) {
    request.headers["host"] = origin_.substr(origin_.find("//") + 2);
    if (request.method == "PUT") add_checksum(request);
    sign_s3_request(request, keys, region_, std::time(nullptr));
    return send(request);
  }

  // Keys that have worked get their successors soon, so the caller waits as for a server that is
  // down. Keys that never have are a wrong set-up.
  Result<HttpAnswer> ask(const S3Request& request) {
    Result<HttpAnswer> answer = ask_with_newest_keys(request);
    if (answer) has_logged_in_ = true;
    if (answer || answer.error().code() != ErrorCode::kExpired) return answer;
    return fail(has_logged_in_ ? ErrorCode::kIo : ErrorCode::kPermission, answer.error().text());
  }

  Result<HttpAnswer> ask_with_newest_keys(const S3Request& request) {
    const AwsKeys keys = current_keys(/*refused=*/false);
    Result<HttpAnswer> answer = send_signed(request, keys);
    if (answer || (answer.error().code() != ErrorCode::kPermission &&
                   answer.error().code() != ErrorCode::kExpired))
      return answer;
    // The refused request had no effect, and the keys may have been replaced.
    const AwsKeys newer = current_keys(/*refused=*/true);
    return newer == keys ? answer : send_signed(request, newer);
  }

  // Before the first write: tries to read an object of its own without keys.
  Result<void> refuse_a_public_bucket() {
    if (is_private_) return ok();
    const std::string path = path_of("probe/" + random_object_name());
    TRY(ask({.method = "PUT", .path = path}));
    const Result<HttpAnswer> read = send({.method = "GET", .path = path});
    TRY(ask({.method = "DELETE", .path = path}));
    if (read) {
      return fail(ErrorCode::kPermission,
                  "everybody can read this bucket; close it, or add open=yes to the address");
    }
    if (read.error().code() == ErrorCode::kIo) return fail(read.error());
    is_private_ = true;
    return ok();
  }

  Result<HttpAnswer> put(const std::string& name, Bytes bytes, HttpFields headers) {
    TRY(refuse_a_public_bucket());
    Result<HttpAnswer> answer = ask({"PUT", path_of(name), {}, std::move(headers), bytes});
    // Amazon answers so when a removal overtakes a conditional write.
    if (!answer && answer.error().code() == ErrorCode::kNotFound)
      return fail(ErrorCode::kIo, answer.error().text());
    return answer;
  }

  Result<void> put_new(const std::string& name, Bytes bytes) {
    const Result<HttpAnswer> done = put(name, bytes, {{"if-none-match", "*"}});
    if (done) return ok();
    if (done.error().code() == ErrorCode::kIo && bytes.size() > kSmallBodyBytes &&
        ask({.method = "GET", .path = path_of(name)}))
      return fail(ErrorCode::kExists, "the object exists");
    return fail(done.error());
  }

  // Empty: the bucket keeps no versions.
  static std::string version_in(const HttpAnswer& written) {
    const std::string version = written.header("x-amz-version-id");
    return version == "null" ? "" : version;
  }

  Result<void> remove_version(const std::string& name, const std::string& version) {
    const Result<HttpAnswer> removed = ask({"DELETE", path_of(name), {{"versionId", version}}});
    if (removed || removed.error().code() == ErrorCode::kNotFound) return ok();
    return fail(removed.error());
  }

  // A bucket with versioning would keep each heartbeat. So the versions that this process wrote
  // before are removed, unless the server forbids that. A write that ran beside this one may be the
  // newer one, and stays.
  Result<void> replace(const std::string& name, Bytes bytes) {
    std::unique_lock lock(mutex_);
    const Versions older = versions_.contains(name) ? versions_[name] : Versions();
    lock.unlock();
    ASSIGN_OR_RETURN(const HttpAnswer written, put(name, bytes, {}));
    const std::string version = version_in(written);
    if (version.empty() || !may_remove_versions_) return ok();
    lock.lock();
    Versions& known = versions_[name];
    Versions taken;
    for (const std::string& one : older) taken.insert(known.extract(one));
    known.insert(version);
    lock.unlock();
    taken.erase(version);
    for (const std::string& one : taken) {
      const Result<void> removed = remove_version(name, one);
      if (!removed && removed.error().code() != ErrorCode::kIo) may_remove_versions_ = false;
    }
    return ok();
  }

  Result<std::vector<std::string>> try_to_remove_a_version() {
    const std::string name = "probe/" + random_object_name();
    ASSIGN_OR_RETURN(const HttpAnswer written, put(name, {}, {}));
    const std::string version = version_in(written);
    const Result<void> removed = version.empty() ? remove(name) : remove_version(name, version);
    if (removed) return std::vector<std::string>();
    if (version.empty() || removed.error().code() == ErrorCode::kIo) return fail(removed.error());
    TRY(remove(name));
    return std::vector<std::string>{
        "the bucket keeps versions, and this key cannot remove them: heartbeats pile up, and at a "
        "server's limit of versions no standby takes over; grant s3:DeleteObjectVersion, or use a "
        "bucket without versioning and object lock"};
  }

  Result<std::vector<std::string>> list_pages(const std::string& folder, const std::string& after) {
    const std::string prefix = address_.path.substr(1) + "/" + folder + "/";
    HttpFields query = {{"list-type", "2"}, {"prefix", prefix}, {"delimiter", "/"}};
    if (!after.empty()) query["start-after"] = prefix + after;
    std::set<std::string> names;
    while (true) {
      ASSIGN_OR_RETURN(const HttpAnswer answer, ask({"GET", bucket_path_ + "/", query}));
      XmlTexts page(answer.body);
      for (const std::string& key : page.all("Key"))
        if (key.starts_with(prefix)) names.insert(key.substr(prefix.size()));
      if (page.first("IsTruncated") == "false")
        return std::vector<std::string>(names.upper_bound(after), names.end());
      const std::string next = page.first("NextContinuationToken");
      if (next.empty() || next == std::exchange(query["continuation-token"], next))
        return fail(ErrorCode::kIo, "the answer is not a whole listing of S3; check endpoint=");
    }
  }

  const StoreAddress address_;
  const std::string region_;
  std::string origin_;       // http(s)://HOST
  std::string bucket_path_;  // empty: the host names the bucket
  CurlClient http_;
  BucketProblems problems_;
  const std::vector<std::string> key_problems_ = find_aws_problems();
  std::atomic<bool> is_private_;  // or the user does not care
  std::atomic<bool> has_logged_in_{false};
  std::atomic<bool> may_remove_versions_{true};

  std::mutex mutex_;  // for all below
  AwsKeys keys_;
  std::time_t looked_at_ = 0;
  std::chrono::steady_clock::time_point next_search_;
  std::map<std::string, Versions> versions_;  // of each name that was overwritten
};

}  // namespace

Result<std::shared_ptr<Store>> open_s3_store(const StoreAddress& address,
                                             AbandonedCheck is_abandoned) {
  if (address.endpoint.starts_with("http:") && !address.open &&
      !is_loopback_url(address.endpoint)) {
    return fail(ErrorCode::kInvalidArgument,
                "over http:// others can read the objects; use https://, or add open=yes to the "
                "address");
  }
  ASSIGN_OR_RETURN(std::string region, find_aws_region());
  ASSIGN_OR_RETURN(AwsKeys keys, find_aws_keys());
  return std::make_shared<S3Store>(address, std::move(region), std::move(keys), is_abandoned);
}

}  // namespace varve
