#include "tools/view/view_run.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/os_error.h"
#include "base/path.h"
#include "base/real/open_seams.h"
#include "base/real/real_seams.h"
#include "base/text/utf8.h"
#include "base/tls/tls_network.h"
#include "editlog/format/segment_names.h"
#include "fsimage/image_names.h"
#include "journal/shared/shared_epochs.h"
#include "tools/view/time_range.h"
#include "tools/view/xml_sink.h"

namespace varve {

namespace {

void say_line(std::string_view text) {
  StandardOutput(STDERR_FILENO).write(fmt::format("varve: {}\n", escaped(text)));
}

// The certificates are for the journal. A viewer listens only for a browser on this machine, which
// has none.
class ViewerNetwork final : public Network {
 public:
  ViewerNetwork(Network& tls, Network& plain) : tls_(tls), plain_(plain) {}

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override {
    return tls_.connect(std::move(address));
  }
  kj::Promise<kj::Own<Listener>> listen(std::string address) override {
    return plain_.listen(std::move(address));
  }
  std::uint64_t certificate_end_s() const override { return tls_.certificate_end_s(); }

 private:
  Network& tls_;
  Network& plain_;
};

int view_into(int descriptor, const ViewRun& run, const ViewWork& view, LoopMailbox& loop,
              Seams seams) {
  StandardOutput out(descriptor);
  StandardOutput problems(STDERR_FILENO);
  XmlSink xml(out);
  ViewOptions options = run.options;
  Viewer viewer(seams, options, out, problems);
  if (run.xml) viewer.print_through(xml);
  const auto range = loop.run_until(times_to_txids(viewer, options));
  if (range)
    loop.run_until(kj::Promise<void>(view(viewer)));
  else
    viewer.problem(range.error());
  viewer.progress("");
  if (run.xml) xml.finish();
  const auto printed = out.finish();
  if (!printed) viewer.problem(printed.error());
  return viewer.exit_status();
}

// The input itself, or a file of any journal.
bool is_precious(const Path& output, const std::vector<std::string>& inputs) {
  PathError not_there;
  const std::string name = real_path(output).value_or("").filename().string();
  if (parse_segment_name(name) || parse_image_name(name) || parse_epoch_name(name) ||
      name == kSlotsFile || name == kVersionFile)
    return true;
  return std::ranges::any_of(inputs, [&](const std::string& input) {
    return boost::filesystem::equivalent(input, output, not_there);
  });
}

void remove_if_empty(const Path& output) {
  PathError stays;
  if (!boost::filesystem::is_symlink(output, stays) &&
      boost::filesystem::file_size(output, stays) == 0)
    boost::filesystem::remove(output, stays);
}

int view_with(const ViewRun& run, const ViewWork& view, LoopMailbox& loop, Seams seams) {
  if (run.output.empty() || run.output == "-")
    return view_into(STDOUT_FILENO, run, view, loop, seams);
  if (is_precious(run.output, run.options.paths)) {
    say_line("--output would overwrite " + run.output +
             ", which is an input or a file of a journal; name another file");
    return kExitUsage;
  }
  // Only its owner may read the file, because it may hold secrets.
  const kj::AutoCloseFd file(
      ::open(run.output.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (file.get() < 0) {
    const int number = errno;
    say_line(os_error(number, "creating " + run.output).text());
    return kExitFailed;
  }
  const int status = view_into(file.get(), run, view, loop, seams);
  if (status != 0) remove_if_empty(run.output);
  return status;
}

}  // namespace

int run_view(const ViewRun& run, const ViewWork& view) {
  if (is_reversed(run.options)) {
    say_line("--from is above --to; name the lower txid first");
    return kExitUsage;
  }
  const auto made = open_seams({.log = [](LogLevel level, std::string_view line) {
    if (level >= LogLevel::kWarning) say_line(line);
  }});
  if (!made) {
    say_line(made.error().text());
    return kExitFailed;
  }
  RealSeams& real = **made;
  const Seams plain = real.seams();
  if (!run.tls.any()) return view_with(run, view, real.mailbox(), plain);
  auto tls = TlsNetwork::open(plain.network, plain.clock, run.tls, kTlsHandshakeMax, plain.log,
                              TlsNetwork::User::kCommand);
  if (!tls) {
    say_line(tls.error().text());
    return kExitUsage;
  }
  ViewerNetwork network(**tls, plain.network);
  return view_with(run, view, real.mailbox(), plain.over(network));
}

}  // namespace varve
