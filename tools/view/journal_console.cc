#include "tools/view/journal_console.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "journal/kinds/journal_kind.h"

namespace varve {

void JournalConsole::step(const std::string& text) {
  progress("");
  if (json()) {
    JsonWriter writer(out_);
    writer.begin_object();
    writer.field("step", text);
    writer.end_object();
    writer.end_line();
  } else {
    out_.write(escaped(text) + "\n");
  }
  out_.flush();
}

bool JournalConsole::progress_is_due() {
  const auto now = seams().clock.now();
  if (now < next_) return false;
  next_ = now + std::chrono::milliseconds(250);
  return true;
}

void JournalConsole::image_reached(std::uint64_t bytes, std::uint64_t all) {
  if (!progress_is_due()) return;
  progress(bytes >= all ? std::string("image: it is read back")
                        : fmt::format("image: {} of {} MiB, {} %", bytes >> 20, all >> 20,
                                      bytes * 100 / all));
}

void JournalConsole::reached(TxId txid, TxId end) {
  if (!progress_is_due()) return;
  const std::uint64_t whole = std::max<std::uint64_t>(1, end.value);
  progress(fmt::format("txid {} of {}, {} %", txid.value, end.value,
                       std::min<std::uint64_t>(100, txid.value * 100 / whole)));
}

Result<JournalUrl> typed_journal_of_many(const std::string& text) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(text));
  if (kind_of(url).traits().own_directory)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("journal address \"{}\": a journal in a directory belongs to one "
                            "process, and `varve log stat {}` looks at it; this "
                            "command is for quorum://HOST:PORT,.../NAME, shared:///DIRECTORY "
                            "and stores",
                            text, url.path));
  return url;
}

Result<JournalUrl> typed_quorum(const std::string& text) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(text));
  if (!kind_of(url).traits().has_nodes)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("journal address \"{}\": only a quorum has members; this command is "
                            "for quorum://HOST:PORT,.../NAME",
                            text));
  return url;
}

}  // namespace varve
