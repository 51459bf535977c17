#include "tools/view/journal_run.h"

#include <fmt/format.h>
#include <unistd.h>

#include "base/real/open_seams.h"
#include "base/real/real_seams.h"
#include "base/text/utf8.h"
#include "base/tls/tls_network.h"
#include "tools/console/exit_status.h"
#include "tools/view/view_command.h"

namespace varve {

void add_tls_options(CLI::App& command, JournalOptions& options) {
  add_tls_options(command, options.tls_certificate, options.tls_key, options.tls_authorities);
}

int complain_of_usage(const std::string& text) {
  StandardOutput problems(STDERR_FILENO);
  problems.write("varve: " + text + "\n");
  return kExitUsage;
}

int run_on_console(const JournalOptions& options,
                   const std::function<Task<void>(JournalConsole&)>& work) {
  StandardOutput out(STDOUT_FILENO);
  StandardOutput problems(STDERR_FILENO);
  RealSeamsOptions seams;
  seams.log = [&problems](LogLevel level, std::string_view line) {
    if (level < LogLevel::kWarning) return;
    problems.write(fmt::format("varve: {}\n", escaped(line)));
    problems.flush();
  };
  const auto made = open_seams(seams);
  if (!made) {
    seams.log(LogLevel::kError, made.error().text());
    return kExitFailed;
  }
  RealSeams& real = **made;
  const Seams plain = real.seams();
  kj::Own<TlsNetwork> tls;
  if (!options.tls_certificate.empty()) {
    auto opened =
        TlsNetwork::open(plain.network, plain.clock,
                         {options.tls_certificate, options.tls_key, options.tls_authorities},
                         kTlsHandshakeMax, plain.log, TlsNetwork::User::kCommand);
    if (!opened) return complain_of_usage(opened.error().text());
    tls = kj::mv(*opened);
  }
  JournalConsole console(tls.get() == nullptr ? plain : plain.over(*tls), options, out, problems);
  console.note_long_waits();
  real.mailbox().run_until(kj::Promise<void>(work(console)));
  console.expect_silence();
  console.progress("");
  const auto printed = out.finish();
  if (!printed) console.problem(printed.error());
  return console.exit_status();
}

}  // namespace varve
