#include "bench/cluster/store_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <sys/socket.h>

#include <boost/filesystem.hpp>
#include <cstdlib>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/os_error.h"
#include "base/result.h"
#include "store/store_address.h"
#include "tools/console/programs.h"
#include "tools/console/subprocess.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kStoreStartPatience{180};

// Where scripts/setup --stores puts a server.
std::string installed_server(const std::string& name) {
  if (const char* chosen = std::getenv("VARVE_STORES")) return fmt::format("{}/{}", chosen, name);
  const char* home = std::getenv("HOME");
  return fmt::format("{}/.cache/varve/stores/{}", home == nullptr ? "" : home, name);
}

Result<void> need_server_file(const std::string& path) {
  boost::system::error_code error;
  if (boost::filesystem::exists(path, error)) return ok();
  return fail(ErrorCode::kNotFound, "there is no " + path + ": scripts/setup --stores installs it");
}

Result<SubprocessOptions> java_server(const std::string& class_path, const std::string& main) {
  const std::string java = program_on_path("java").value_or("/usr/bin/java");
  TRY(need_server_file(java));
  return SubprocessOptions{
      .program = java,
      .words = {java, "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
                "-Djava.net.preferIPv4Stack=true", "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "-cp", class_path, main}};
}

bool listens_beyond_loopback(pid_t process) {
  std::set<std::string> descriptors;
  boost::system::error_code error;
  boost::filesystem::directory_iterator entry(fmt::format("/proc/{}/fd", process), error);
  for (boost::system::error_code gone; !error && entry != end(entry); entry.increment(error))
    descriptors.insert(boost::filesystem::read_symlink(entry->path(), gone).string());
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream sockets(table);
    for (std::string line; std::getline(sockets, line);) {
      std::istringstream words(line);
      std::vector<std::string> column(10);
      for (std::string& word : column) words >> word;
      const bool listens = column[3] == "0A";
      const bool on_loopback = column[1].find("0100007F:") != std::string::npos ||
                               column[1].starts_with("00000000000000000000000001000000:");  // ::1
      if (listens && !on_loopback && descriptors.contains("socket:[" + column[9] + "]"))
        return true;
    }
  }
  return false;
}

class LoopbackStoreServer final : public StoreServer {
 public:
  explicit LoopbackStoreServer(std::string directory) : directory_(std::move(directory)) {}

  Result<void> prepare(const std::string& scheme) {
    TRY(make_folder("data"));
    if (scheme == "zk") return prepare_zookeeper();
    if (scheme == "s3") return prepare_minio();
    if (scheme == "hdfs") return prepare_hdfs();
    return fail(ErrorCode::kInvalidArgument, "\"" + scheme + "\" is not zk, s3 or hdfs");
  }

  std::string address(const std::string& name) const override { return root_ + name + options_; }
  void kill() override { processes_.clear(); }
  void signal(int number) override {
    for (Subprocess& process : processes_) process.signal(number);
  }

  Result<void> erase() override {
    kill();
    boost::system::error_code error;
    boost::filesystem::remove_all(directory_ + "/data", error);
    if (error) return fail(ErrorCode::kIo, "erasing " + directory_ + ": " + error.message());
    return make_folder("data");
  }

  Result<void> start_again() override {
    ASSIGN_OR_RETURN(const StoreAddress place, parse_store_address(address("ready")));
    const Result<std::shared_ptr<Store>> store = open_builtin_store(place);
    if (!store) return fail(ErrorCode::kNotFound, store.error().text());
    kill();
    for (const SubprocessOptions& command : commands_) {
      ASSIGN_OR_RETURN(Subprocess process, launch(command));
      processes_.push_back(std::move(process));
    }
    const Result<void> ready = wait_for_a_write(**store);
    if (ready) return ok();
    kill();
    return fail(ErrorCode::kIo, fmt::format("starting the server of {}: {}; see {}", root_,
                                            ready.error().text(), log_path()));
  }

 private:
  std::string log_path() const { return directory_ + "/server.log"; }

  Result<void> make_folder(const std::string& name) const {
    boost::system::error_code error;
    boost::filesystem::create_directories(directory_ + "/" + name, error);
    if (error) return fail(ErrorCode::kIo, "making " + directory_ + ": " + error.message());
    return ok();
  }

  Result<void> write_file(const std::string& name, const std::string& text) const {
    if (std::ofstream(directory_ + "/" + name) << text << std::flush) return ok();
    return fail(ErrorCode::kIo, "cannot write " + directory_ + "/" + name);
  }

  // The socket does not listen. So the server can bind the port too, but no other program gets it.
  Result<unsigned> reserve_port() {
    const int socket = ports_.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in bound{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof bound;
    const int yes = 1;
    if (::bind(socket, reinterpret_cast<sockaddr*>(&bound), size) != 0 ||
        ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        ::getsockname(socket, reinterpret_cast<sockaddr*>(&bound), &size) != 0)
      return fail(os_error(errno, "finding a free port"));
    return ntohs(bound.sin_port);
  }

  Result<Subprocess> launch(SubprocessOptions command) const {
    const kj::AutoCloseFd log(
        ::open(log_path().c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (log.get() < 0) return fail(os_error(errno, "opening " + log_path()));
    command.output = command.errors = log;
    return Subprocess::start(std::move(command));
  }

  Result<void> wait_for_a_write(Store& store) {
    const auto until = std::chrono::steady_clock::now() + kStoreStartPatience;
    while (true) {
      Result<void> written = store.overwrite("ready", as_bytes("yes"));
      for (Subprocess& process : processes_) {
        if (!process.running()) return fail(ErrorCode::kIo, "it has ended");
        if (listens_beyond_loopback(process.pid()))
          return fail(ErrorCode::kIo, "it listens beyond loopback");
      }
      if (written || std::chrono::steady_clock::now() > until) return written;
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }

  Result<void> prepare_zookeeper() {
    const std::string jar = "/usr/share/java/zookeeper.jar";
    TRY(need_server_file(jar));
    ASSIGN_OR_RETURN(const unsigned port, reserve_port());
    TRY(write_file("zoo.cfg",
                   fmt::format("clientPortAddress=127.0.0.1\nclientPort={}\ndataDir={}/data\n"
                               "admin.enableServer=false\nmaxClientCnxns=0\n",
                               port, directory_)));
    ASSIGN_OR_RETURN(SubprocessOptions server,
                     java_server(jar, "org.apache.zookeeper.server.ZooKeeperServerMain"));
    server.words.push_back(directory_ + "/zoo.cfg");
    commands_ = {server};
    root_ = fmt::format("zk://127.0.0.1:{}/varve/", port);
    ::setenv("VARVE_ZK_AUTH", "varve:dummy-password", 1);
    return ok();
  }

  Result<void> prepare_minio() {
    const std::string minio = installed_server("minio/bin/minio");
    TRY(need_server_file(minio));
    ASSIGN_OR_RETURN(const unsigned port, reserve_port());
    TRY(make_folder("data/varve"));  // the bucket
    const std::string host = fmt::format("127.0.0.1:{}", port);
    // Without MINIO_FS_OSYNC it answers before an object is durable.
    commands_.push_back(
        {.program = minio,
         .words = {minio, "server", "--address", host, directory_ + "/data"},
         .environment = {"HOME=" + directory_, "MINIO_UPDATE=off", "MINIO_BROWSER=off",
                         "MINIO_CALLHOME_ENABLE=off", "MINIO_CI_CD=1", "MINIO_FS_OSYNC=on",
                         "MINIO_ROOT_USER=dummy-id", "MINIO_ROOT_PASSWORD=dummy-secret",
                         "AWS_EC2_METADATA_DISABLED=true"}});
    root_ = "s3://varve/";
    options_ = "?endpoint=http://" + host;
    ::setenv("AWS_ACCESS_KEY_ID", "dummy-id", 1);
    ::setenv("AWS_SECRET_ACCESS_KEY", "dummy-secret", 1);
    ::setenv("AWS_REGION", "us-east-1", 1);
    ::unsetenv("AWS_SESSION_TOKEN");
    return ok();
  }

  Result<void> configure_hdfs() {
    std::map<std::string, std::string> settings = {
        {"hadoop.tmp.dir", directory_ + "/data"},
        {"dfs.replication", "1"},
        {"dfs.datanode.hostname", "localhost"},
        {"dfs.namenode.http-bind-host", "127.0.0.1"},
        {"dfs.namenode.safemode.extension", "0"},
        {"dfs.heartbeat.interval", "1"},
        {"dfs.ls.limit", "50"},  // so that tests meet several pages
        {"dfs.client.block.write.locateFollowingBlock.initial.delay.ms", "10"},
        {"dfs.client.block.write.locateFollowingBlock.retries", "10"}};
    for (const char* key :
         {"dfs.namenode.rpc-address", "dfs.namenode.http-address", "dfs.datanode.address",
          "dfs.datanode.http.address", "dfs.datanode.ipc.address"}) {
      ASSIGN_OR_RETURN(const unsigned port, reserve_port());
      settings[key] = fmt::format("127.0.0.1:{}", port);
    }
    settings["fs.defaultFS"] = "hdfs://" + settings["dfs.namenode.rpc-address"];
    root_ = "hdfs://" + settings["dfs.namenode.http-address"] + "/varve/";
    std::string xml;
    for (const auto& [key, value] : settings) {
      xml += fmt::format("<property><name>{}</name><value><![CDATA[{}]]></value></property>\n", key,
                         value);
    }
    // HDFS's defaults, which listen on all addresses, would beat core-site.xml alone.
    for (const char* file : {"core-site.xml", "hdfs-site.xml"})
      TRY(write_file(file, "<configuration>\n" + xml + "</configuration>\n"));
    for (const char* pages : {"webapps/hdfs", "webapps/datanode", "webapps/static"})
      TRY(make_folder(pages));
    return write_file("log4j.properties",
                      "log4j.rootLogger=WARN,c\nlog4j.appender.c=org.apache.log4j.ConsoleAppender\n"
                      "log4j.appender.c.layout=org.apache.log4j.SimpleLayout\n");
  }

  Result<void> prepare_hdfs() {
    const std::string jars = installed_server("hdfs");
    TRY(need_server_file(jars));
    TRY(configure_hdfs());
    for (const char* node : {"namenode.NameNode", "datanode.DataNode"}) {
      ASSIGN_OR_RETURN(SubprocessOptions server,
                       java_server(fmt::format("{}:{}/*", directory_, jars),
                                   fmt::format("org.apache.hadoop.hdfs.server.{}", node)));
      commands_.push_back(std::move(server));
    }
    SubprocessOptions format = commands_.front();
    format.words.insert(format.words.end(), {"-format", "-nonInteractive"});
    ASSIGN_OR_RETURN(Subprocess formatting, launch(format));
    if (formatting.wait() == 0) return ok();
    return fail(ErrorCode::kIo, "formatting the NameNode failed; see " + log_path());
  }

  std::string directory_;
  std::string root_;  // an address is root_, a name, and options_
  std::string options_;
  std::vector<kj::AutoCloseFd> ports_;
  std::vector<SubprocessOptions> commands_;
  std::vector<Subprocess> processes_;
};

}  // namespace

Result<std::unique_ptr<StoreServer>> StoreServer::start(const std::string& scheme,
                                                        const std::string& directory) {
  auto server = std::make_unique<LoopbackStoreServer>(directory);
  TRY(server->prepare(scheme));
  TRY(server->start_again());
  return server;
}

}  // namespace varve
