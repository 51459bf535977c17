// The back ends for S3 and HDFS against answers that a real server gives only on a bad day.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <sys/socket.h>

#include <deque>
#include <fstream>
#include <thread>

#include "base/bytes.h"
#include "store/http/aws_keys.h"
#include "store/http/hadoop_conf.h"
#include "tests/store/store_fixtures.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;

struct ScriptedAnswer {
  int status = 200;     // 0: the connection just ends
  std::string body;     // of a 307: the place
  std::string headers;  // whole lines
};

// Holds a port on loopback. From the first answer() on it listens there.
class ScriptedHttpServer {
 public:
  ScriptedHttpServer() {
    sockaddr_in bound{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof bound;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&bound), size), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&bound), &size), 0);
    host_ = "127.0.0.1:" + std::to_string(ntohs(bound.sin_port));
  }
  ~ScriptedHttpServer() noexcept { ::shutdown(socket_, SHUT_RDWR); }

  const std::string& host() const { return host_; }
  void answer(std::deque<ScriptedAnswer> answers) {
    const std::lock_guard lock(mutex_);
    answers_ = std::move(answers);
    heads_.clear();
    if (thread_.joinable()) return;
    EXPECT_EQ(::listen(socket_, 8), 0);
    thread_ = std::jthread([this] {
      for (int client = 0; (client = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;)
        serve(kj::AutoCloseFd(client));
    });
  }
  // Of the requests since answer().
  std::vector<std::string> heads() {
    const std::lock_guard lock(mutex_);
    return heads_;
  }

 private:
  void serve(int client) {
    std::string head;
    for (char c = 0; !head.ends_with("\r\n\r\n") && ::recv(client, &c, 1, 0) == 1;) head += c;
    const std::size_t length = head.find("Content-Length: ");
    std::string body(length == std::string::npos ? 0 : std::stoul(head.substr(length + 16)), ' ');
    if (!body.empty()) ::recv(client, body.data(), body.size(), MSG_WAITALL);
    const std::lock_guard lock(mutex_);
    heads_.push_back(head);
    ASSERT_FALSE(answers_.empty()) << head;
    const ScriptedAnswer next = answers_.front();
    answers_.pop_front();
    const std::string text = fmt::format(
        "HTTP/1.1 {} X\r\nConnection: close\r\n{}{}Content-Length: {}\r\n\r\n{}", next.status,
        next.headers, next.status == 307 ? "Location: " + next.body + "\r\n" : "", next.body.size(),
        next.body);
    if (next.status != 0) ::send(client, text.data(), text.size(), MSG_NOSIGNAL);
  }

  kj::AutoCloseFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string host_;
  std::mutex mutex_;
  std::deque<ScriptedAnswer> answers_;
  std::vector<std::string> heads_;
  std::jthread thread_;
};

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
      {refusal(409, "ConditionalRequestConflict"), "io"},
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
  EXPECT_THAT(create(), is_store_error("permission", "a right is missing"));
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

TEST_F(ScriptedS3, names_the_region_of_the_bucket_and_takes_the_authorities_of_the_profile) {
  ScriptedAnswer moved = refusal(301, "PermanentRedirect");
  moved.headers = "x-amz-bucket-region: eu-west-1\r\n";
  server_.answer({moved});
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

TEST_F(ScriptedHdfs, names_the_active_name_node_to_a_data_node_unless_that_has_just_failed) {
  const ScriptedAnswer redirect{307, "http://" + first_.host() + "/data?namenoderpcaddress=ha&a=b"};
  const ScriptedAnswer status{200, R"({"beans":[{"HostAndPort":"nn2.test:8020"}]})"};
  first_.answer({redirect, status, {}, redirect, thrown(500, "IOException"), redirect, {}});
  EXPECT_EQ(get(StoreRead::kAny), "ok");
  EXPECT_THAT(get(StoreRead::kAny), is_store_error("io", "DataNode"));
  EXPECT_EQ(get(StoreRead::kAny), "ok");
  const auto open = HasSubstr("op=OPEN");
  const auto pinned = HasSubstr("/data?namenoderpcaddress=nn2.test:8020&a=b");
  EXPECT_THAT(first_.heads(), ElementsAre(open, HasSubstr("/jmx?"), pinned, open, pinned, open,
                                          HasSubstr("/data?namenoderpcaddress=ha&a=b")));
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
      text << "<property><value>\n " << value << " </value><name>" << name << "</name></property>";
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
                         {"dfs.namenode.http-address.prod.one", "web1:50070"},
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

TEST_F(HadoopFiles, change_no_web_address_also_when_they_are_broken) {
  write("hdfs-site.xml", {{"dfs.nameservices", "prod"}, {"a", "${a}"}}, "<cut");
  EXPECT_EQ(nodes_of("nn1"), "nn1:9870 ;");
  EXPECT_EQ(nodes_of("nn1:1234", true), "tls nn1:1234 ;");
  EXPECT_THAT(nodes_of("prod"), HasSubstr("hdfs-site.xml, line "));
}

}  // namespace
}  // namespace varve
