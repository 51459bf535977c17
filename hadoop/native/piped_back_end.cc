// The back end for zk:// and hdfs:// of the tool `varve` in the jar. The tool is a child of the JVM
// (NativeTool.java), and hands its requests to that JVM through two named pipes, one at a time.
#include <cstdint>
#include <fstream>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "hadoop/native/java_parts.h"
#include "hadoop/native/java_store.h"
#include "store/back_end.h"

namespace varve {
namespace {

class PipedLine final : public hadoop::StoreLine {
 public:
  explicit PipedLine(const std::string& directory)
      : requests_(directory + "/requests", std::ios::in | std::ios::out),
        answers_(directory + "/answers") {}

  // Hadoop's clients have time limits of their own.
  Result<std::string> ask(std::string request, std::chrono::seconds,
                          const std::stop_token&) override {
    const std::lock_guard lock(mutex_);
    requests_ << FieldWriter().bytes(request).take() << std::flush;
    std::string answer = read(FieldReader(read(sizeof(std::uint64_t))).number());
    if (requests_ && answers_) return answer;
    return fail(ErrorCode::kInvalidArgument, "only varve.hadoop.Tool can run this program");
  }

 private:
  std::string read(std::size_t size) {
    std::string bytes(size, '\0');
    answers_.read(bytes.data(), static_cast<std::streamsize>(size));
    return bytes;
  }

  std::mutex mutex_;
  std::ofstream requests_;
  std::ifstream answers_;
};

Result<std::shared_ptr<Store>> open_piped_store(const StoreAddress& address,
                                                AbandonedCheck /*is_abandoned*/) {
  static const auto line = std::make_shared<PipedLine>(environment_or("VARVE_JAR_PIPES"));
  return hadoop::open_java_store(line, address);
}

}  // namespace

const BackEndOpener varve_store_opener = open_piped_store;

}  // namespace varve
