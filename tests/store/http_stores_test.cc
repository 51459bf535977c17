// The back ends for S3 and HDFS against answers that a real server gives only on a bad day.
#include <fmt/format.h>

#include <array>
#include <fstream>
#include <functional>
#include <future>
#include <optional>

#include "base/bytes.h"
#include "base/real/real_seams.h"
#include "base/real/real_stores.h"
#include "store/http/aws_keys.h"
#include "store/http/data_nodes.h"
#include "store/http/hadoop_conf.h"
#include "store/store_address.h"
#include "tests/store/scripted_http_server.h"
#include "tests/store/store_fixtures.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A call on another thread. At its end it cancels the store, so that a failed test does not hang.
class CallBeside {
 public:
  CallBeside(std::shared_ptr<Store> store, const std::function<std::string()>& call)
      : store_(std::move(store)), outcome_(std::async(std::launch::async, call)) {}
  ~CallBeside() {
    if (outcome_.valid()) store_->cancel();
  }
  std::string outcome() {
    if (outcome_.wait_for(std::chrono::seconds(10)) != std::future_status::ready) return "it hangs";
    return outcome_.get();
  }

 private:
  std::shared_ptr<Store> store_;
  std::future<std::string> outcome_;
};

CallBeside read_beside(const std::shared_ptr<Store>& store) {
  return {store, [store] { return outcome_text(store->get("t/1", StoreRead::kAny)); }};
}

TEST(S3Signature, is_that_of_amazons_examples) {
  const auto signature = [](S3Request request) {
    request.headers["host"] = "examplebucket.s3.amazonaws.com";
    sign_s3_request(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
                    "us-east-1", 1369353600);
    return request.headers["authorization"];
  };
  EXPECT_THAT(signature({"GET", "/test.txt", {}, {{"range", "bytes=0-9"}}}),
              EndsWith("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  EXPECT_THAT(signature({"GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}}),
              EndsWith("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
  const HttpFields headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                              {"x-amz-storage-class", "REDUCED_REDUNDANCY"}};
  EXPECT_THAT(signature({"PUT", "/test$file.text", {}, headers, as_bytes("Welcome to Amazon S3.")}),
              EndsWith("98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"));
}

class ScriptedS3 : public ::testing::Test {
 protected:
  ScriptedS3() {
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN",
                             "AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION"})
      environment_.set(name, "");
    environment_.set("AWS_SHARED_CREDENTIALS_FILE", directory_.path("credentials"));
    environment_.set("AWS_CONFIG_FILE", directory_.path("config"));
    write("credentials", "[default]\naws_access_key_id=dummy1\naws_secret_access_key=dummy\n");
  }
  void write(const char* file, const std::string& text) {
    std::ofstream(directory_.path(file)) << text;
  }
  std::shared_ptr<Store> store() { return open_s3_store(address_).value(); }
  static ScriptedAnswer refusal(int status, const std::string& code) {
    return {status, "<Error><Code>" + code + "</Code><Message>dummy</Message></Error>"};
  }

  TempDirectory directory_;
  ScopedEnvironment environment_;
  ScriptedHttpServer server_;
  StoreAddress address_{"s3", {"bucket"}, "/j", "http://" + server_.host(), false, true};
};

TEST_F(ScriptedS3, tells_a_refusal_from_an_unknown_outcome) {
  EXPECT_THAT(outcome_text(store()->create("a", {})), is_store_error("io", "does not answer"));
  const std::vector<std::pair<ScriptedAnswer, std::string>> cases = {
      {refusal(412, "PreconditionFailed"), "exists"},
      {{409}, "io"},
      {refusal(503, "SlowDown"), "io"},
      {{429}, "io"},
      {{0}, "io"},
      {refusal(404, "NoSuchKey"), "io"},
      {refusal(507, "XMinioStorageFull"), "no_space"},
      {refusal(403, "QuotaExceeded"), "no_space"},
      {refusal(403, "AccessDenied"), "permission"},
      {refusal(301, "PermanentRedirect"), "invalid_argument"}};
  for (const auto& [answer, code] : cases) {
    server_.answer({answer});
    EXPECT_THAT(outcome_text(store()->create("a", {})), is_store_error(code, "a in s3://bucket/j"));
    EXPECT_THAT(server_.heads(), ElementsAre(HasSubstr("if-none-match: *")));
  }
}

TEST_F(ScriptedS3, takes_a_passing_refusal_for_one_whatever_its_status) {
  const std::shared_ptr<Store> running = store();
  for (const char* code :
       {"KMS.ThrottlingException", "KMS.KMSInternalException", "KMS.KeyUnavailableException",
        "KMS.DependencyTimeoutException", "Throttling", "RequestThrottled", "SlowDown",
        "RequestLimitExceeded", "TooManyRequestsException", "InternalError", "ServiceUnavailable",
        "RequestTimeoutException", "PriorRequestNotComplete", "BadDigest"}) {
    server_.answer({refusal(400, code), refusal(403, code)});
    EXPECT_THAT(outcome_text(running->create("a", {})), is_store_error("io", code));
    EXPECT_THAT(outcome_text(running->list("t", "")), is_store_error("io", code));
  }
  server_.answer({refusal(400, "KMS.DisabledException")});
  EXPECT_THAT(outcome_text(running->create("a", {})), is_store_error("invalid_argument", "KMS"));
}

TEST_F(ScriptedS3, asks_again_after_a_conflict_until_the_race_is_decided) {
  const ScriptedAnswer conflict = refusal(409, "ConditionalRequestConflict");
  server_.answer({conflict, conflict, refusal(412, "PreconditionFailed")});
  EXPECT_THAT(outcome_text(store()->create("a", {})), is_store_error("exists", ""));
  server_.answer({conflict, refusal(409, "OperationAborted"), {200}});
  EXPECT_EQ(outcome_text(store()->create("a", {})), "ok");
  EXPECT_THAT(server_.heads(), ::testing::Each(HasSubstr("if-none-match: *")));
}

TEST_F(ScriptedS3, sends_a_signed_checksum_with_each_write) {
  address_.open = false;
  server_.answer({{200}, refusal(403, "AccessDenied"), {204}, {200}, {200}});
  const std::shared_ptr<Store> running = store();
  EXPECT_TRUE(running->create("a", as_bytes("abc")));
  EXPECT_TRUE(running->overwrite("b", {}));
  const auto put_with = [](const std::string& md5) {
    return ::testing::AllOf(HasSubstr("\r\ncontent-md5: " + md5 + "\r\n"),
                            HasSubstr("SignedHeaders=content-md5;"));
  };
  const auto empty = put_with("1B2M2Y8AsgTpgAmY7PhCfg==");
  const auto none = ::testing::Not(HasSubstr("content-md5"));
  EXPECT_THAT(server_.heads(),
              ElementsAre(empty, none, none, put_with("kAFQmDzST7DWlj99KOF/cg=="), empty));
}

TEST(AmazonS3, has_other_domains_in_some_regions) {
  EXPECT_EQ(amazon_s3_host("eu-west-1"), "s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(amazon_s3_host("cn-north-1"), "s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(amazon_s3_host("eusc-de-east-1"), "s3.eusc-de-east-1.amazonaws.eu");
}

TEST_F(ScriptedS3, takes_only_no_such_key_for_a_missing_object) {
  server_.answer({refusal(403, "AccessDenied"), {404, "<html>"}, refusal(404, "NoSuchKey")});
  for (const char* code : {"permission", "io", "not_found"})
    EXPECT_THAT(outcome_text(store()->get("a", StoreRead::kFresh)),
                is_store_error(code, "HTTP 40"));
}

TEST_F(ScriptedS3, looks_for_a_large_object_after_a_broken_connection) {
  server_.answer({{0}, {200, "theirs"}});
  EXPECT_THAT(outcome_text(store()->create("a", StoreBytes(1 << 20))),
              is_store_error("exists", ""));
}

TEST_F(ScriptedS3, takes_no_cut_listing_for_a_whole_one) {
  const std::string page =
      "<R><IsTruncated>false</IsTruncated><Contents><Key>j/t/1</Key></Contents></R>";
  for (std::size_t size = 0; size <= page.size(); ++size) {
    server_.answer({{200, page.substr(0, size)}});
    EXPECT_EQ(store()->list("t", "").has_value(), size == page.size()) << size;
  }
  server_.answer({{200, "<R><IsTruncated>true</IsTruncated></R>"}});
  EXPECT_THAT(outcome_text(store()->list("t", "")), is_store_error("io", "whole listing"));
}

TEST_F(ScriptedS3, writes_no_data_to_a_bucket_that_everybody_can_read) {
  address_.open = false;
  server_.answer({{200}, {200}, {204}});
  EXPECT_THAT(outcome_text(store()->create("a", {})), is_store_error("permission", "everybody"));
  EXPECT_THAT(server_.heads(), ::testing::Each(HasSubstr(" /bucket/j/probe/")));
}

TEST(PlainHttp, is_private_only_on_loopback) {
  for (const char* url : {"http://127.0.0.1:9000", "http://localhost", "http://[::1]:9000"})
    EXPECT_TRUE(is_loopback_url(url)) << url;
  for (const char* url : {"http://127.0.0.1.invalid", "http://localhost.invalid", ""})
    EXPECT_FALSE(is_loopback_url(url)) << url;
}

TEST_F(ScriptedS3, goes_on_with_keys_that_were_replaced) {
  const std::shared_ptr<Store> running = store();
  write("credentials", "[default]\naws_access_key_id=dummy2\naws_secret_access_key=dummy\n");
  server_.answer({refusal(400, "ExpiredToken"), {200}});
  EXPECT_EQ(outcome_text(running->create("a", {})), "ok");
  EXPECT_THAT(server_.heads(), ElementsAre(HasSubstr("=dummy1/"), HasSubstr("=dummy2/")));
}

TEST_F(ScriptedS3, takes_a_refusal_of_keys_that_have_worked_for_one_that_passes) {
  const std::shared_ptr<Store> running = store();
  const auto create = [&] { return outcome_text(running->create("a", {})); };
  for (const char* code : {"ExpiredToken", "InvalidAccessKeyId"}) {
    server_.answer({refusal(400, code)});
    EXPECT_THAT(create(), is_store_error("permission", code));
  }
  server_.answer({{200},
                  refusal(400, "ExpiredToken"),
                  refusal(403, "InvalidAccessKeyId"),
                  refusal(403, "AccessDenied")});
  EXPECT_EQ(create(), "ok");
  EXPECT_THAT(create(), is_store_error("io", "expired"));
  EXPECT_THAT(create(), is_store_error("io", "the key's id"));
  EXPECT_THAT(create(), is_store_error("permission", "a permission is missing"));
}

TEST_F(ScriptedS3, leaves_no_pile_of_versions_and_stops_asking_where_that_is_forbidden) {
  const std::shared_ptr<Store> running = store();
  const auto version = [](const std::string& id) {
    return ScriptedAnswer{200, "", "X-Amz-Version-Id: " + id + "\r\n"};
  };
  server_.answer({version("1"),
                  version("9"),
                  version("2"),
                  {204},
                  version("3"),
                  refusal(403, "AccessDenied"),
                  version("4")});
  for (const char* name : {"a", "b", "a", "a", "a"}) EXPECT_TRUE(running->overwrite(name, {}));
  const auto put = HasSubstr("PUT ");
  EXPECT_THAT(server_.heads(),
              ElementsAre(put, put, put, HasSubstr("DELETE /bucket/j/a?versionId=1 "), put,
                          HasSubstr("DELETE /bucket/j/a?versionId=2 "), put));
}

TEST_F(ScriptedS3, keeps_the_version_of_a_write_that_ran_beside_a_slow_one) {
  const std::shared_ptr<Store> running = store();
  server_.answer({{.headers = "x-amz-version-id: 1\r\n", .is_held = true},
                  {.headers = "x-amz-version-id: 2\r\n"}});
  CallBeside slow(running, [&] { return outcome_text(running->overwrite("a", {})); });
  server_.await_requests(1);
  EXPECT_TRUE(running->overwrite("a", {}));
  server_.release();
  EXPECT_EQ(slow.outcome(), "ok");
  server_.answer({{.headers = "x-amz-version-id: 3\r\n"}, {204}, {204}});
  EXPECT_TRUE(running->overwrite("a", {}));
  EXPECT_THAT(server_.heads(),
              ElementsAre(HasSubstr("PUT "), HasSubstr("versionId=1 "), HasSubstr("versionId=2 ")));
}

TEST_F(ScriptedS3, names_versions_that_it_cannot_remove_as_a_risk) {
  const ScriptedAnswer versioned{.headers = "x-amz-version-id: 1\r\n"};
  server_.answer({{}, {204}, versioned, {204}, versioned, refusal(403, "AccessDenied"), {204}});
  EXPECT_THAT(store()->stall_risks().value(), IsEmpty());
  EXPECT_THAT(store()->stall_risks().value(), IsEmpty());
  EXPECT_THAT(store()->stall_risks().value(), ElementsAre(HasSubstr("s3:DeleteObjectVersion")));
}

TEST_F(ScriptedS3, takes_no_dead_connection_after_a_reroute) {
  const std::shared_ptr<Store> running = store();
  const ScriptedAnswer late{.is_held = true, .keeps_alive = true};
  server_.answer({late, late, late});
  std::array calls = {read_beside(running), read_beside(running), read_beside(running)};
  server_.await_requests(3);
  server_.release();
  for (CallBeside& call : calls) EXPECT_EQ(call.outcome(), "ok");

  server_.lose_connections();
  server_.answer({{}});
  CallBeside lost = read_beside(running);
  server_.await_requests(1);
  running->reroute();
  EXPECT_EQ(read_beside(running).outcome(), "ok");
  running->cancel();
  EXPECT_THAT(lost.outcome(), is_store_error("io", "does not answer"));
}

TEST_F(ScriptedS3, an_abandoned_call_to_a_frozen_server_ends_and_a_wanted_call_goes_on) {
  const auto open = [](const StoreAddress& address) {
    return open_s3_store(address, store_call_is_abandoned);
  };
  RealSeams real({.stores = open});
  auto running = real.mailbox().run_until(real.seams().stores->open(address_)).value();
  server_.answer({{.is_held = true}, {.is_held = true}});
  auto wanted = running->get("t/1", StoreRead::kAny);
  auto abandoned = running->get("t/2", StoreRead::kAny);
  server_.await_requests(2);
  abandoned = nullptr;
  // A request that ends without an answer counts as a broken connection.
  for (int i = 0; i < 300 && running->reconnects() == 0; ++i)
    real.mailbox().run_until(real.seams().clock.after(std::chrono::milliseconds(100)));
  EXPECT_EQ(running->reconnects(), 1U);
  server_.release();
  EXPECT_EQ(outcome_text(real.mailbox().run_until(kj::mv(wanted))), "ok");
}

TEST_F(ScriptedS3, lets_a_slow_request_run_through_a_reroute_and_then_leaves_its_connection) {
  const std::shared_ptr<Store> running = store();
  server_.answer({{.is_held = true, .keeps_alive = true}, {}});
  CallBeside slow = read_beside(running);
  server_.await_requests(1);
  running->reroute();
  server_.release();
  EXPECT_EQ(slow.outcome(), "ok");
  server_.lose_connections();
  EXPECT_EQ(read_beside(running).outcome(), "ok");
}

TEST_F(ScriptedS3, names_a_lifecycle_rule_for_as_long_as_the_server_announces_it) {
  const std::shared_ptr<Store> running = store();
  const auto problems_after = [&](const char* name, std::size_t size, const char* expiration) {
    server_.answer({{.headers = fmt::format("x-amz-expiration: {}\r\n", expiration)}});
    EXPECT_TRUE(running->create(name, StoreBytes(size)));
    return running->problems();
  };
  const char* month = R"(expiry-date="Fri, 29 Jan 2027 00:00:00 GMT", rule-id="month")";
  const char* none = "NotImplemented";
  const auto named = ElementsAre(HasSubstr("lifecycle rule \"month\""));
  EXPECT_THAT(problems_after("tail/1", 1, none), IsEmpty());
  EXPECT_THAT(problems_after("tail/2", 1, month), named);
  EXPECT_THAT(problems_after("parts/1", 1, month), named);
  // The rule may spare other folders, and objects of other sizes.
  EXPECT_THAT(problems_after("replicas/a", 1, none), named);
  EXPECT_THAT(problems_after("tail/3", 100'000, none), named);
  server_.answer({{204}, refusal(404, "NoSuchKey")});
  EXPECT_TRUE(running->remove("tail/2"));
  EXPECT_FALSE(running->get("tail/4", StoreRead::kAny));
  EXPECT_THAT(running->problems(), named);
  EXPECT_THAT(problems_after("tail/4", 2, none), IsEmpty());
}

TEST_F(ScriptedS3, names_an_unsafe_storage_class_until_the_object_has_left_it) {
  const std::shared_ptr<Store> running = store();
  const auto problems_after = [&](const char* name, const ScriptedAnswer& answer) {
    server_.answer({answer});
    EXPECT_EQ(running->get(name, StoreRead::kAny).has_value(), answer.status == 200);
    return running->problems();
  };
  EXPECT_THAT(problems_after("a", {.headers = "x-amz-storage-class: STANDARD_IA\r\n"}), IsEmpty());
  EXPECT_THAT(problems_after("a", refusal(403, "InvalidObjectState")),
              ElementsAre(HasSubstr("for archives")));
  EXPECT_THAT(problems_after("a", {.headers = "x-amz-storage-class: GLACIER\r\n"}),
              ElementsAre(HasSubstr("GLACIER")));
  EXPECT_THAT(problems_after("b", {}), ElementsAre(HasSubstr("GLACIER")));
  EXPECT_THAT(problems_after("a", {}), IsEmpty());
}

TEST_F(ScriptedS3, names_the_region_of_the_bucket_and_takes_the_authorities_of_the_profile) {
  ScriptedAnswer moved = refusal(301, "PermanentRedirect");
  moved.headers = "x-amz-bucket-region: eu-west-1\r\n";
  server_.answer({refusal(400, "IllegalLocationConstraintException"), moved});
  EXPECT_THAT(outcome_text(store()->get("a", StoreRead::kAny)),
              is_store_error("invalid_argument", "in another region"));
  EXPECT_THAT(outcome_text(store()->get("a", StoreRead::kAny)),
              is_store_error("invalid_argument", "set AWS_REGION to eu-west-1"));
  write("config", "[default]\nca_bundle = /ours.pem\n");
  environment_.set("AWS_CA_BUNDLE", "");
  EXPECT_EQ(find_aws_authorities(), "/ours.pem");
}

TEST_F(ScriptedS3, finds_the_keys_of_a_profile) {
  environment_.set("AWS_PROFILE", "rm");
  EXPECT_THAT(outcome_text(find_aws_keys()), is_store_error("permission", "there are no keys"));
  write("config", "[profile rm]\ncredential_process = echo dummy; false\n");
  EXPECT_THAT(outcome_text(find_aws_keys()), is_store_error("permission", "credential_process"));
  write("keys", R"({"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "b", "SessionToken": "c",
                    "Expiration": "2013-05-24T01:00:00.5+01:00"})");
  write("config",
        "[profile rm]\nregion = eu-1\ncredential_process = cat " + directory_.path("keys"));
  EXPECT_EQ(find_aws_keys().value(), (AwsKeys{"a", "b", "c", 1369353600}));
  EXPECT_EQ(find_aws_region().value(), "eu-1");
  write("credentials",
        "\xEF\xBB\xBF[rm]\r\nAWS_ACCESS_KEY_ID = d\r\n# aws_access_key_id = old\r\n"
        "aws_secret_access_key = e=\r\n[other]\r\naws_session_token = f");
  EXPECT_EQ(find_aws_keys().value(), (AwsKeys{"d", "e="}));
}

TEST_F(ScriptedS3, reads_the_usual_spellings_of_a_profile) {
  environment_.set("AWS_PROFILE", "my rm");
  environment_.set("AWS_REGION", "");
  write("credentials", "");
  for (const char* lines : {"aws_access_key_id: a\naws_secret_access_key: b=\n",
                            "aws_access_key_id = \"a\" # new\raws_secret_access_key = b= ; old",
                            "  aws_access_key_id=a\n  aws_secret_access_key='b='\n"}) {
    write("config", std::string("[profile \"my rm\"] # ours\nregion = eu-1\ns3 =\n  region = x\n") +
                        lines + "\n[profile other]\nwhatever");
    EXPECT_EQ(find_aws_keys().value(), (AwsKeys{"a", "b="})) << lines;
    EXPECT_EQ(find_aws_region().value(), "eu-1");
    EXPECT_THAT(find_aws_problems(), IsEmpty());
  }
  write("config", "[profile my rm]\naws_session_token = old\n");
  write("credentials", "[my rm]\naws_access_key_id=c\naws_secret_access_key=d\n");
  EXPECT_EQ(find_aws_keys().value(), (AwsKeys{"c", "d"}));
}

TEST_F(ScriptedS3, says_why_a_profile_has_no_keys) {
  using namespace std::string_literals;
  const std::pair<std::string, const char*> cases[] = {
      {"[default]\naws_access_key_id hush\n", "line 2 of"},
      {"aws_access_key_id = hush\n", "before the first section"},
      {"[default]\naws_access_key_id = hush\n", "its aws_secret_access_key"},
      {"[profile default]\naws_access_key_id = hush\n", "credentials has no section [default]"},
      {"[default]\nrole_arn = hush\n", "has role_arn"},
      {"[\0d\0"s, "UTF-16"}};
  for (const auto& [text, why] : cases) {
    write("credentials", text);
    EXPECT_THAT(outcome_text(find_aws_keys()), is_store_error("permission", why));
    EXPECT_THAT(outcome_text(find_aws_keys()), ::testing::Not(HasSubstr("hush")));
  }
  for (const auto& [path, why] :
       {std::pair{"/", "Is a directory"}, {"/dev/zero", "more than 4194304 bytes"}}) {
    environment_.set("AWS_SHARED_CREDENTIALS_FILE", path);
    EXPECT_THAT(outcome_text(find_aws_keys()), is_store_error("permission", why));
  }
}

TEST_F(ScriptedS3, reports_a_line_beside_the_keys_that_it_cannot_follow) {
  for (const auto& [line, why] : {std::pair{"aws_session_token hush", "line 4 of"},
                                  {"aws_access_key_id = hush", "a second value"},
                                  {"[other", "is not [SECTION]"},
                                  {"role_arn = hush", "has role_arn"}}) {
    write("credentials",
          std::string("[default]\naws_access_key_id=a\naws_secret_access_key=b\n") + line);
    EXPECT_THAT(store()->problems(), ElementsAre(HasSubstr(why)));
  }
}

class HttpHostNames : public ::testing::Test {
 protected:
  using Addresses = std::vector<std::string>;

  HttpHostNames() {
    environment_.set("no_proxy", "*");
    while (http_.addresses_of("store.test").empty()) std::this_thread::yield();
  }
  std::string ask(const ScriptedHttpServer& server) {
    return outcome_text(http_.send({"GET", "http://store.test:" + server.port()}));
  }

  ScopedEnvironment environment_;
  ScriptedHttpServer server_;
  // The name service answers once.
  CurlClient http_{"", [asked = false](const std::string&) mutable -> Result<Addresses> {
                     if (std::exchange(asked, true)) return fail(ErrorCode::kIo, "SERVFAIL");
                     return Addresses{"127.0.0.1", "127.0.0.2"};
                   }};
};

TEST_F(HttpHostNames, keep_their_addresses_while_the_name_service_fails) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (ask(server_).find("SERVFAIL") == std::string::npos &&
         std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  EXPECT_THAT(ask(server_), is_store_error("busy", "store.test cannot be looked up (SERVFAIL)"));
  server_.answer({{}});
  EXPECT_EQ(ask(server_), "ok");
}

TEST_F(HttpHostNames, have_the_address_of_a_slow_request_last_after_a_reroute) {
  server_.answer({{.is_held = true}});
  std::future<std::string> slow = std::async(std::launch::async, [&] { return ask(server_); });
  server_.await_requests(1);
  for (int reroutes = 0; reroutes < 2; ++reroutes) {
    http_.reroute();
    EXPECT_THAT(http_.addresses_of("store.test"), ElementsAre("127.0.0.2", "127.0.0.1"));
  }
  server_.release();
  EXPECT_EQ(slow.get(), "ok");
}

TEST(HostAddresses, wait_for_no_silent_name_service) {
  std::promise<void> end;
  HostAddresses hosts([ended = end.get_future().share()](const std::string&) {
    ended.wait();
    return std::vector<std::string>();
  });
  EXPECT_EQ(hosts.find("store.test").fault, "the name service does not answer");
  end.set_value();
}

class ScriptedHdfs : public ::testing::Test {
 protected:
  static ScriptedAnswer thrown(int status, const char* exception, const char* message = "") {
    return {status, fmt::format(R"({{"RemoteException":{{"exception":"{}","message":"{}"}}}})",
                                exception, message)};
  }
  static ScriptedAnswer listing(const std::string& files) {
    return {200, R"({"DirectoryListing":{"remainingEntries":0,"partialListing":)"
                 R"({"FileStatuses":{"FileStatus":[)" +
                     files + "]}}}}"};
  }
  static ScriptedAnswer send_to(const ScriptedHttpServer& node) {
    return {307, "http://" + node.host() + "/data?delegation=dummy"};
  }
  static ScriptedAnswer copies(int count) {
    return {200, fmt::format(R"({{"FsServerDefaults":{{"replication":{}}}}})", count)};
  }
  static ScriptedAnswer data_nodes(int live, int leaving = 0) {
    return {200,
            fmt::format(R"({{"beans":[{{"NumLiveDataNodes":{},"NumDecomLiveDataNodes":{}}}]}})",
                        live, leaving)};
  }
  ScriptedAnswer to_name_service() const {
    return {307, "http://" + first_.host() + "/data?namenoderpcaddress=ha&a=b"};
  }
  static ScriptedAnswer rpc_address() {
    return {200, R"({"beans":[{"HostAndPort":"nn2.test:8020"}]})"};
  }
  std::string create() { return outcome_text(store_->create("t/1", as_bytes("x"))); }
  std::string get(StoreRead read) { return outcome_text(store_->get("t/1", read)); }

  ScriptedHttpServer first_;
  ScriptedHttpServer second_;
  std::shared_ptr<Store> store_ =
      open_hdfs_store({"hdfs", {first_.host(), second_.host()}, "/j"}).value();
};

TEST_F(ScriptedHdfs, syncs_a_private_draft_and_then_renames_it) {
  const std::string drafts = R"({"pathSuffix":"draft-000000000001-a"},{"pathSuffix":"draft-9"})";
  first_.answer({{}, {}, {}, listing(drafts), {}, send_to(first_), {201}, {}});
  EXPECT_EQ(create(), "ok");
  const auto closed = HasSubstr("op=MKDIRS&permission=700");
  EXPECT_THAT(first_.heads(),
              ElementsAre(closed, closed, closed, HasSubstr("/j/tmp?"), HasSubstr("1-a?op=DELETE"),
                          ContainsRegex("/j/tmp/draft-.*sync_block.*permission=600"),
                          HasSubstr("PUT /data"), HasSubstr("renameoptions=NONE")));

  first_.answer({send_to(first_), thrown(403, "DSQuotaExceededException"), {}});
  EXPECT_THAT(create(), is_store_error("no_space", "quota"));
  first_.answer({send_to(first_), {201}, {200, R"({"boolean":false})"}, {}});
  EXPECT_THAT(create(), is_store_error("invalid_argument", "ignores renameoptions"));
  first_.answer({send_to(first_), {201}, thrown(404, "FileNotFoundException"), {}});
  EXPECT_THAT(create(), is_store_error("io", "went away"));
}

TEST_F(ScriptedHdfs, sends_no_object_beyond_loopback_in_clear_text_unless_it_is_open) {
  const auto open = [](const std::string& options) {
    return outcome_text(open_hdfs_store(
        parse_store_address("hdfs://localhost:1,nn.invalid:1/j" + options).value()));
  };
  EXPECT_THAT(open(""), is_store_error("invalid_argument", "tls=yes or open=yes"));
  EXPECT_EQ(open("?tls=yes"), "ok");
  EXPECT_EQ(open("?open=yes"), "ok");
  first_.answer({{307, "http://dn.invalid:1/data?delegation=dummy"}});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("invalid_argument", "DataNode dn.invalid:1;"));
}

TEST_F(ScriptedHdfs, writes_to_the_edit_log_before_a_read_that_must_hold) {
  const auto root = ContainsRegex("/j\\?.*SETTIMES");
  const auto file = ContainsRegex("/j/t/1\\?.*SETTIMES");
  first_.answer({{}, send_to(first_), {}});
  EXPECT_EQ(get(StoreRead::kDurable), "ok");
  EXPECT_THAT(first_.heads(), ElementsAre(file, HasSubstr("op=OPEN"), HasSubstr("/data")));
  first_.answer({{}, thrown(404, "FileNotFoundException"), {}, listing("")});
  EXPECT_THAT(get(StoreRead::kFresh), is_store_error("not_found", "t/1"));
  EXPECT_TRUE(store_->list("t", ""));
  EXPECT_THAT(first_.heads(), ElementsAre(root, file, root, HasSubstr("LISTSTATUS")));
  first_.answer({thrown(404, "FileNotFoundException")});
  EXPECT_THAT(get(StoreRead::kFresh), is_store_error("io", "out of date"));
}

TEST_F(ScriptedHdfs, passes_over_a_dead_name_node_and_a_standby) {
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "does not answer"));
  second_.answer({{}, thrown(403, "StandbyException")});
  EXPECT_TRUE(store_->remove("a"));
  first_.answer({{}, {}});
  EXPECT_TRUE(store_->remove("b"));
  EXPECT_TRUE(store_->remove("c"));
  EXPECT_THAT(second_.heads(), ElementsAre(HasSubstr("/j/a?"), HasSubstr("/j/b?")));
}

TEST_F(ScriptedHdfs, avoids_a_dead_data_node_unless_it_is_the_only_one) {
  const ScriptedHttpServer dead;
  first_.answer({send_to(dead)});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "DataNode 127.0.0.1"));
  first_.answer({thrown(403, "IOException", "Failed to find datanode"), send_to(first_), {}});
  EXPECT_EQ(get(StoreRead::kAny), "ok");
  const auto choosy = HasSubstr("excludedatanodes=127.0.0.1");
  EXPECT_THAT(first_.heads(), ElementsAre(choosy, ::testing::Not(choosy), HasSubstr("/data")));
}

TEST_F(ScriptedHdfs, stays_with_a_name_node_whose_data_node_is_dead) {
  const ScriptedHttpServer dead;
  second_.answer({});
  first_.answer({send_to(dead), {}});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "DataNode"));
  EXPECT_TRUE(store_->remove("a"));
  EXPECT_THAT(second_.heads(), ElementsAre());
}

TEST_F(ScriptedHdfs, names_the_active_name_node_to_a_data_node_also_after_an_error) {
  const ScriptedAnswer redirect = to_name_service();
  const ScriptedAnswer last_one = thrown(403, "IOException", "Failed to find datanode");
  first_.answer({redirect,
                 rpc_address(),
                 thrown(500, "IOException"),
                 last_one,
                 redirect,
                 {},
                 redirect,
                 thrown(403, "ConnectException"),
                 last_one,
                 redirect,
                 {}});
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "DataNode"));
    EXPECT_EQ(get(StoreRead::kAny), "ok");
  }
  EXPECT_THAT(
      first_.heads(),
      ::testing::Contains(HasSubstr("/data?namenoderpcaddress=nn2.test:8020&a=b")).Times(4));
}

TEST_F(ScriptedHdfs, names_the_name_service_to_a_data_node_that_never_reached_that_address) {
  const ScriptedAnswer redirect = to_name_service();
  first_.answer({redirect, rpc_address(), thrown(400, "UnknownHostException")});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "UnknownHost"));
  first_.answer({thrown(403, "IOException"), redirect, {}, redirect, {}});
  for (int round = 0; round < 2; ++round) EXPECT_EQ(get(StoreRead::kAny), "ok");
  EXPECT_THAT(first_.heads(), ::testing::Contains(HasSubstr("namenoderpcaddress=ha&")).Times(2));
}

TEST_F(ScriptedHdfs, leaves_a_silent_name_node_and_its_late_failure_changes_nothing) {
  first_.answer({{.status = 0, .is_held = true}});
  CallBeside slow = read_beside(store_);
  first_.await_requests(1);
  store_->reroute();
  second_.answer({{}, {}});
  EXPECT_TRUE(store_->remove("a"));
  const std::uint64_t reconnects = store_->reconnects();
  EXPECT_GT(reconnects, 0);
  first_.release();
  EXPECT_THAT(slow.outcome(), is_store_error("io", "NameNode " + first_.host()));
  EXPECT_TRUE(store_->remove("b"));
  EXPECT_EQ(store_->reconnects(), reconnects);
}

TEST_F(ScriptedHdfs, lets_no_second_call_wait_for_a_silent_name_node_but_returns_to_it) {
  first_.answer({{.is_held = true}, {.is_held = true}});
  const CallBeside slow = read_beside(store_);
  first_.await_requests(1);
  store_->reroute();
  second_.answer({thrown(403, "StandbyException"), thrown(403, "StandbyException")});
  EXPECT_THAT(read_beside(store_).outcome(), is_store_error("io", first_.host() + " is silent"));
  first_.answer({{}, {}});  // so only a connection was dead
  EXPECT_TRUE(store_->remove("a"));
  EXPECT_THAT(first_.heads(), ElementsAre(HasSubstr("GETFILESTATUS"), HasSubstr("op=DELETE")));
}

TEST_F(ScriptedHdfs, gets_a_token_beside_a_request_for_one_that_hangs) {
  store_ = open_hdfs_store({"hdfs", {first_.host()}, "/j"}).value();
  first_.answer({{401}, {.is_held = true}, {401}, {200, R"({"Token":{"urlString":"t"}})"}, {}});
  const CallBeside slow = read_beside(store_);
  first_.await_requests(2);
  EXPECT_EQ(CallBeside(store_, [&] { return outcome_text(store_->remove("a")); }).outcome(), "ok");
}

TEST_F(ScriptedHdfs, avoids_a_data_node_that_is_silent_also_if_the_name_node_names_it_again) {
  ScriptedHttpServer silent;
  silent.answer({{.is_held = true}});
  first_.answer({send_to(silent), send_to(silent), send_to(first_), {}});
  const CallBeside slow = read_beside(store_);
  silent.await_requests(1);
  store_->reroute();
  EXPECT_EQ(get(StoreRead::kAny), "ok");
  const auto choosy = HasSubstr("excludedatanodes=127.0.0.1");
  EXPECT_THAT(first_.heads(), ElementsAre(::testing::Not(choosy), choosy, choosy, ::testing::_));
}

// A healthy DataNode has accepted a draft, and waits for dn3.
class SlowPipeline : public ScriptedHdfs {
 protected:
  void begin(int status) {
    begin(status, [this] { return create(); });
  }
  void begin(int status, const std::function<std::string()>& call) {
    healthy_.answer({{.status = status, .is_held = true, .is_accepted = true}});
    first_.answer({{}, {}, {}, listing(""), send_to(healthy_)});
    slow_.emplace(store_, call);
    healthy_.await_requests(1);
    store_->reroute();
    // The DataNode is avoided until the client has read its 100.
    for (int tries = 0; tries < 1000 && avoids_a_data_node(); ++tries) continue;
  }
  bool avoids_a_data_node() {
    first_.answer({thrown(404, "FileNotFoundException")});
    EXPECT_THAT(get(StoreRead::kAny), is_store_error("not_found", ""));
    return first_.heads().at(0).find("excludedatanodes") != std::string::npos;
  }
  ScriptedAnswer heartbeats(int healthy_s, int dn3_s) const {
    return {200,
            fmt::format(R"({{"beans":[{{"LiveNodes":"{{)"
                        R"(\"127.0.0.1:1\":{{\"infoAddr\":\"10.0.0.1:{}\",\"lastContact\":{}}},)"
                        R"(\"dn3:1\":{{\"infoAddr\":\"10.0.0.3:1\",\"lastContact\":{}}}}}"}}]}})",
                        healthy_.port(), healthy_s, dn3_s)};
  }

  ScriptedHttpServer healthy_;
  std::optional<CallBeside> slow_;
};

TEST_F(SlowPipeline, blames_and_avoids_no_healthy_data_node) {
  begin(0);
  healthy_.release();
  EXPECT_THAT(slow_->outcome(), ::testing::AllOf(is_store_error("io", "has not finished"),
                                                 ::testing::Not(HasSubstr(healthy_.host()))));
  EXPECT_FALSE(avoids_a_data_node());
}

TEST_F(SlowPipeline, gets_no_second_draft_that_needs_the_same_silent_data_node) {
  begin(201);
  first_.answer({send_to(first_), {201}, {}});
  EXPECT_TRUE(store_->create("t/1", as_bytes("other bytes")));
  first_.answer({data_nodes(2), copies(2), heartbeats(0, 90), {}, {}});
  CallBeside twin(store_, [this] { return create(); });
  first_.await_requests(3);
  healthy_.release();
  EXPECT_EQ(slow_->outcome(), "ok");
  EXPECT_THAT(twin.outcome(), is_store_error("exists", ""));
  EXPECT_THAT(first_.heads(), ::testing::Not(::testing::Contains(HasSubstr("op=CREATE"))));
  EXPECT_EQ(store_->reconnects(), 0);
}

TEST_F(SlowPipeline, is_awaited_by_a_twin_whose_data_node_is_dead) {
  begin(201);
  ScriptedHttpServer dead;
  dead.answer({{0}});
  first_.answer({{403}, send_to(dead), {}, {}});
  CallBeside twin(store_, [this] { return create(); });
  dead.await_requests(1);
  std::this_thread::sleep_for(std::chrono::milliseconds(300));  // time to fail, if it would
  healthy_.release();
  EXPECT_THAT(twin.outcome(), is_store_error("exists", ""));
}

TEST_F(SlowPipeline, holds_up_no_request_that_gets_its_thread_of_the_data_node) {
  begin(201);
  ScriptedHttpServer other;
  healthy_.answer({{.is_held = true}});
  first_.answer({send_to(healthy_), send_to(first_), {}});
  EXPECT_EQ(read_beside(store_).outcome(), "ok");
  other.answer({{.is_held = true}});
  first_.answer({send_to(other), send_to(first_), {201}, {}});
  const auto write = [this] { return outcome_text(store_->overwrite("t/2", as_bytes("y"))); };
  EXPECT_EQ(CallBeside(store_, write).outcome(), "ok");
  EXPECT_THAT(other.heads(), ElementsAre(HasSubstr("expect: 100-continue")));
}

TEST_F(SlowPipeline, takes_one_probe_at_a_time_when_it_stalls) {
  begin(201);
  healthy_.answer({{.status = 201, .is_held = true, .is_accepted = true}});
  first_.answer({{}, send_to(healthy_)});
  const auto probe = [this] { return outcome_text(store_->create("probe/1", as_bytes("1"))); };
  const CallBeside racer(store_, probe);
  healthy_.await_requests(1);
  std::this_thread::sleep_for(std::chrono::seconds(5));
  EXPECT_THAT(outcome_text(store_->create("probe/1", as_bytes("2"))),
              is_store_error("io", "probes take turns"));
  first_.answer({send_to(first_), {201}, {}});
  EXPECT_TRUE(store_->create("t/2", as_bytes("2")));
}

TEST_F(SlowPipeline, gets_one_heartbeat_at_a_time_unless_the_next_may_be_quicker) {
  const auto beat = [this](const char* text) {
    return outcome_text(store_->overwrite("t/1", as_bytes(text)));
  };
  begin(201, [beat] { return beat("1"); });
  first_.answer({data_nodes(2), copies(2), heartbeats(0, 90)});
  EXPECT_THAT(beat("2"), is_store_error("io", "waits for a silent DataNode"));
  EXPECT_EQ(store_->reconnects(), 0);
  first_.answer({data_nodes(3), copies(2), send_to(first_), {201}, {}});
  EXPECT_EQ(beat("3"), "ok");
}

TEST_F(SlowPipeline, gets_a_second_draft_if_that_may_be_quicker) {
  begin(0);
  first_.answer({data_nodes(3), copies(2), send_to(first_), {201}, {}});
  EXPECT_EQ(create(), "ok");
  first_.answer({data_nodes(2), copies(2), heartbeats(90, 0), send_to(first_), {201}, {}});
  EXPECT_EQ(create(), "ok");
  first_.answer({{403}, send_to(first_), {201}, {}});
  EXPECT_EQ(create(), "ok");
}

TEST(DataNodes, let_one_of_two_twins_begin_until_that_is_slow) {
  DataNodes nodes;
  DataNodes::Transfer first(nodes, "dn1:1", "a");
  DataNodes::Transfer twin(nodes, "dn2:1", "a");
  DataNodes::Transfer other(nodes, "dn2:1", "b");
  EXPECT_TRUE(first.accept());
  EXPECT_FALSE(twin.accept());
  EXPECT_TRUE(other.accept());
  nodes.reroute();
  EXPECT_TRUE(twin.accept());
}

TEST_F(ScriptedHdfs, names_the_layouts_and_settings_that_stall) {
  const auto setting = [](const char* access, const char* value) {
    return ScriptedAnswer{200, fmt::format("<property><name>dfs.namenode.avoid.{}.stale.datanode"
                                           "</name><value>{}</value></property>",
                                           access, value)};
  };
  first_.answer({copies(3), data_nodes(4), setting("write", "true"), setting("read", " TRUE")});
  EXPECT_THAT(store_->stall_risks().value(), IsEmpty());
  first_.answer({copies(3), data_nodes(4, 1), setting("write", "false"), setting("read", "true")});
  EXPECT_THAT(store_->stall_risks().value(),
              ElementsAre(HasSubstr("no more DataNodes (3) than copies of a file (3)"),
                          HasSubstr("avoid.write.stale.datanode is off")));
  first_.answer({copies(3), {403}, {200, "<html/>"}, {403}});
  const auto untold = HasSubstr("does not tell");
  EXPECT_THAT(open_hdfs_store({"hdfs", {first_.host()}, "/j"}).value()->stall_risks().value(),
              ElementsAre(untold, untold, untold, HasSubstr("one NameNode")));
}

TEST_F(ScriptedHdfs, reads_in_safe_mode_while_each_other_name_node_is_a_standby) {
  const ScriptedAnswer safe = thrown(403, "SafeModeException");
  const ScriptedAnswer standby = thrown(403, "StandbyException");
  first_.answer({safe, send_to(first_), {}, safe, safe});
  EXPECT_EQ(get(StoreRead::kDurable), "ok");
  EXPECT_THAT(get(StoreRead::kFresh), is_store_error("io", "another one may be active"));

  second_.answer({standby, standby, standby});
  first_.answer({safe,
                 {},
                 safe,
                 send_to(first_),
                 {},
                 safe,  // an object
                 safe,
                 {},
                 safe,
                 thrown(404, "FileNotFoundException"),  // none
                 safe,
                 {},
                 listing(""),
                 safe});
  EXPECT_EQ(get(StoreRead::kFresh), "ok");
  EXPECT_THAT(get(StoreRead::kFresh), is_store_error("not_found", "t/1"));
  EXPECT_TRUE(store_->list("t", ""));
  EXPECT_THAT(create(), is_store_error("io", "safe mode"));

  first_.answer({safe});
  second_.answer({{}, {}, listing(R"({"pathSuffix":"new"})")});
  EXPECT_THAT(store_->list("t", "").value(), ElementsAre("new"));
}

TEST_F(ScriptedHdfs, waits_for_a_new_token_when_it_has_had_one) {
  first_.answer({{401}, {200, R"({"Token":{"urlString":"dummy"}})"}, {}, {401}, {401}});
  EXPECT_TRUE(store_->remove("a"));
  EXPECT_THAT(outcome_text(store_->remove("a")), is_store_error("io", "kinit"));
}

TEST_F(ScriptedHdfs, says_what_to_write_while_no_name_node_has_ever_answered) {
  first_.answer({{404, "<html>"}});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "name the NameNode's HTTP port"));
}

TEST_F(ScriptedHdfs, gets_one_token_and_shows_it_to_nobody) {
  first_.answer({{401}, {401}});
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("permission", "kinit"));
  first_.answer({{401},
                 {200, R"({"Token":{"urlString":"dummy"}})"},
                 {},
                 thrown(500, "IOException", "at /j?delegation=dummy")});
  EXPECT_TRUE(store_->remove("a"));
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "HTTP 500"));
  const auto with_token = HasSubstr("delegation=dummy");
  EXPECT_THAT(first_.heads(), ElementsAre(HasSubstr("user.name="), HasSubstr("GETDELEGATIONTOKEN"),
                                          with_token, with_token));
}

TEST_F(ScriptedHdfs, takes_no_odd_answer_for_a_listing) {
  for (const ScriptedAnswer& odd :
       {listing("1"), listing(R"({"pathSuffix":2})"), ScriptedAnswer{200, "[]"},
        ScriptedAnswer{200, R"({"DirectoryListing":[)"}, ScriptedAnswer{404, "<html>"}}) {
    first_.answer({{}, odd});
    EXPECT_THAT(outcome_text(store_->list("t", "")), is_store_error("io", "WebHDFS")) << odd.body;
  }
}

class HadoopFiles : public ::testing::Test {
 protected:
  HadoopFiles() { environment_.set("HADOOP_CONF_DIR", directory_.path()); }
  void write(const char* file, const HttpFields& properties, const char* end = "</configuration>") {
    std::ofstream text(directory_.path(file));
    text << "<?xml version=\"1.0\"?>\r\n<configuration><!-- <name>a</name> -->";
    for (const auto& [name, value] : properties)
      text << "<property><value>" << value << "</value><name> " << name << "</name></property>";
    text << end;
  }
  static std::string nodes_of(const std::string& host, bool tls = false) {
    const auto nodes = find_name_nodes({.scheme = "hdfs", .hosts = {host}, .tls = tls});
    if (!nodes) return nodes.error().text();
    std::string text;
    for (const NameNodeAddress& node : *nodes)
      text += fmt::format("{}{} {};", node.tls ? "tls " : "", node.web, node.rpc);
    return text;
  }

  TempDirectory directory_;
  ScopedEnvironment environment_;
};

TEST_F(HadoopFiles, give_the_name_nodes_of_a_name_service_or_of_an_rpc_port) {
  HttpFields settings = {{"dfs.nameservices", "prod, half"},
                         {"dfs.ha.namenodes.prod", "one, two"},
                         {"dfs.namenode.rpc-address.prod.one", "${first}:8020"},
                         {"dfs.namenode.http-address.prod.one", "\n web1:50070 "},
                         {"dfs.namenode.rpc-address.prod.two", "nn2:9000"},
                         {"dfs.namenode.https-address", "0.0.0.0:443"}};
  write("core-site.xml", {{"first", "nn1"}, {"fs.defaultFS", "hdfs://alone:9000/"}});
  write("hdfs-site.xml", settings);
  EXPECT_EQ(nodes_of("prod"), "web1:50070 nn1:8020;nn2:9870 nn2:9000;");
  EXPECT_EQ(nodes_of("prod", true), "tls nn1:443 nn1:8020;tls nn2:443 nn2:9000;");
  EXPECT_EQ(nodes_of("nn1:8020"), "web1:50070 nn1:8020;");
  EXPECT_EQ(nodes_of("alone:9000"), "alone:9870 alone:9000;");
  EXPECT_THAT(nodes_of("half"), HasSubstr("no dfs.namenode.rpc-address.half"));
  settings["dfs.http.policy"] = "HTTPS_ONLY";
  write("hdfs-site.xml", settings);
  EXPECT_EQ(nodes_of("nn2:9000"), "tls nn2:443 nn2:9000;");
}

TEST_F(HadoopFiles, give_no_name_node_the_host_of_another_one) {
  HttpFields settings = {
      {"dfs.namenode.http-address", "near:1"},           {"dfs.nameservices", "far,alone"},
      {"dfs.client.failover.proxy.provider.far", "any"}, {"dfs.ha.namenodes.far", "a\nb"},
      {"dfs.namenode.rpc-address.far.a", "far1"},        {"dfs.namenode.rpc-address.far.b", "far2"},
      {"dfs.namenode.rpc-address.alone", "alone1"}};
  write("core-site.xml", {{"fs.defaultFS", "hdfs://near"}});
  write("hdfs-site.xml", settings);
  EXPECT_EQ(nodes_of("near:8020"), "near:1 near:8020;");
  EXPECT_EQ(nodes_of("far"), "far1:1 far1:8020;far2:1 far2:8020;");
  EXPECT_EQ(nodes_of("far:8020"), nodes_of("far"));
  EXPECT_EQ(nodes_of("far2:8020"), "far2:1 far2:8020;");
  EXPECT_EQ(nodes_of("alone"), "alone1:1 alone1:8020;");

  settings["dfs.namenode.http-address.far"] = "far1:2";
  settings["dfs.namenode.rpc-address"] = "near";
  write("hdfs-site.xml", settings);
  for (const auto& [usual, nodes] :
       {std::pair{"far2:8020", "far2:2 far2:8020;"}, {"third:8020", "third:1 third:8020;"}}) {
    write("core-site.xml", {{"fs.defaultFS", std::string("hdfs://") + usual}});
    EXPECT_EQ(nodes_of(usual), nodes);
  }
}

TEST_F(HadoopFiles, give_no_name_node_the_port_of_another_one_on_its_host) {
  write("core-site.xml", {{"fs.defaultFS", "hdfs://nn:8020"}});
  write("hdfs-site.xml",
        {{"dfs.nameservices", "second"}, {"dfs.namenode.rpc-address.second", "nn:9020"}});
  EXPECT_EQ(nodes_of("nn:8020"), "nn:9870 nn:8020;");
  for (const char* host : {"second", "nn:9020"})
    EXPECT_THAT(nodes_of(host), HasSubstr("no dfs.namenode.http-address for the NameNode nn:9020"));
}

// HadoopFilesTest of the jar compares many more forms with Hadoop's own reader.
TEST_F(HadoopFiles, are_read_as_hadoop_reads_them) {
  write("core-site.xml", {{"dfs.http.policy", "HTTPS_ONLY"}},
        R"(<xi:include href="more.xml"/></configuration>)");
  write("more.xml", {}, R"(<property name="fs.default.name" value="nn1" final="true"/>
      <xi:include href="none.xml"><xi:fallback><property name="port.x" value="50070"/>
      </xi:fallback></xi:include></configuration>)");
  write("hdfs-site.xml", {{"fs.defaultFS", "hdfs://other"},
                          {"dfs.http.address", "http://web:${port.${env.VARVE_TEST_NONE-x}}/"}});
  EXPECT_EQ(nodes_of("NN1:8020"), "web:50070 nn1:8020;");
  EXPECT_EQ(nodes_of("nn1"), "nn1:50070 nn1:8020;");
}

TEST_F(HadoopFiles, take_variables_from_the_environment) {
  environment_.set("VARVE_TEST_SET", "1");
  environment_.set("VARVE_TEST_EMPTY", "");
  for (const auto& [variable, host] : {std::pair{"SET", "nn1"},
                                       {"SET:-2", "nn1"},
                                       {"EMPTY:-2", "nn2"},
                                       {"EMPTY-2", "nn"},
                                       {"NONE:-2-3", "nn2-3"}}) {
    write("core-site.xml",
          {{"fs.defaultFS", fmt::format("hdfs://nn${{env.VARVE_TEST_{}}}:1", variable)}});
    EXPECT_EQ(nodes_of(host + std::string(":1")), fmt::format("{0}:9870 {0}:1;", host));
  }
}

TEST_F(HadoopFiles, refuse_only_the_address_whose_key_cannot_be_resolved) {
  write("hdfs-site.xml",
        {{"dfs.nameservices", "far,odd,prod"},
         {"dfs.namenode.rpc-address.far", "${far.host}:8020"},
         {"dfs.namenode.rpc-address.odd", "nn2:9000"},
         {"dfs.namenode.http-address.odd", "${odd.web}"},
         {"dfs.namenode.rpc-address.prod", "nn1:8020"}},
        R"(<xi:include href="on-the-class-path.xml"/></configuration>)");
  for (const char* host : {"prod", "nn1", "nn1:8020"})
    EXPECT_EQ(nodes_of(host), "nn1:9870 nn1:8020;");
  EXPECT_EQ(nodes_of("nn3"), "nn3:9870 ;");
  EXPECT_THAT(nodes_of("far"), HasSubstr("has ${far.host}"));
  EXPECT_THAT(nodes_of("nn2:9000"), HasSubstr("has ${odd.web}"));
}

TEST_F(HadoopFiles, are_named_with_the_part_that_is_not_understood) {
  const auto with = [](const char* key, const char* value) {
    return fmt::format(R"(<c><property name="{}" value="{}"/></c>)", key, value);
  };
  std::string deep;
  for (int depth = 0; depth < 100; ++depth) deep += "<c>";
  const std::pair<std::string, const char*> cases[] = {
      {"<c><cut", "unclosed token"},
      {deep, "the elements are nested too deeply"},
      {R"(<?xml version="1.0" encoding="GBK"?><c/>)", "the encoding"},
      {R"(<!DOCTYPE c [<!ENTITY e SYSTEM "e.xml">]><c>&e;</c>)", "Varve reads no external"},
      {R"(<!DOCTYPE c SYSTEM "c.dtd"><c a="&e;"/>)", "Varve reads no external"},
      {R"(<c><include href="none.xml"/></c>)", "the included file none.xml"},
      {R"(<c><include href="hdfs-site.xml"/></c>)", "the includes form a cycle"},
      {R"(<c><include href="http://conf.test/a"/></c>)", "the include names no local file"},
      {"<c><fallback/></c>", "a fallback is outside"},
      {"<c><property><property/></property></c>", "a property has a property"},
      {with("fs.defaultFS", "hdfs://${user.name}"), "fs.defaultFS has ${user.name}"},
      {with("fs.defaultFS", "${fs.defaultFS}"), "fs.defaultFS has variables that form a cycle"},
      {with("dfs.nameservices", "${a}"), "dfs.nameservices has ${a}"},
      {with("dfs.namenode.rpc-address", "nn 1:80"), "dfs.namenode.rpc-address is not HOST"},
      {with("dfs.http.policy", "TLS"), "dfs.http.policy is not HTTP_ONLY"}};
  for (const auto& [text, why] : cases) {
    std::ofstream(directory_.path("hdfs-site.xml")) << text;
    const auto names_it = HasSubstr(std::string("/hdfs-site.xml, line 1: ") + why);
    EXPECT_THAT(nodes_of("nn1:8020"), names_it);
    const auto prod = find_name_nodes({.scheme = "hdfs", .hosts = {"prod"}});
    EXPECT_THAT(prod ? prod->front().warning : prod.error().text(), names_it);
    EXPECT_EQ(nodes_of("nn1:14000"), "nn1:14000 ;");
    EXPECT_EQ(nodes_of("nn1:9870"), "nn1:9870 ;");
    EXPECT_EQ(nodes_of("nn1:50470", true), "tls nn1:50470 ;");
  }
}

}  // namespace
}  // namespace varve
