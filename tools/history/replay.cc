#include "tools/history/replay.h"

#include <fmt/format.h>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "fsimage/image_directory.h"
#include "fsimage/image_names.h"
#include "tools/console/count_text.h"
#include "tools/history/past_state.h"

namespace varve {

namespace {

Task<Result<SavedImage>> save_past(Seams seams, PastState& past, std::string path) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await seams.disk.create_directory(path));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await directory->list());
  for (const std::string& name : names)
    if (parse_image_name(name))
      co_return fail(ErrorCode::kExists,
                     path + " holds images already; name a new directory with --output");
  CO_ASSIGN_OR_RETURN(auto images, co_await ImageDirectory::open(seams, kj::mv(directory),
                                                                 past.point().namespace_id));
  const SaveOptions options;
  co_return co_await images->save(past.point(), past.freeze(), options);
}

void print_replayed(Viewer& viewer, const std::string& path, const SavedImage& image, TxId base) {
  if (!viewer.options().json)
    return viewer.out().write(fmt::format(
        "{}: the state after txid {}, made of {} and {}\n", path, image.txid.value,
        base.value == 0 ? "the empty state" : fmt::format("the image of txid {}", base.value),
        count_text(image.txid.value - base.value, "transaction")));
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("image", path);
  json.field("txid", image.txid.value);
  json.field("base_txid", base.value);
  json.field("bytes", image.bytes);
  json.end_object();
  json.end_line();
}

}  // namespace

Task<Result<void>> replay_to_image(KeptHistory& history, StateMachine& machine, LogMoment to,
                                   std::string directory) {
  Viewer& viewer = history.viewer();
  CO_ASSIGN_OR_RETURN(const TxId target, co_await history.txid_at(to));
  PastState past(history, machine, target);
  CO_ASSIGN_OR_RETURN(const TxId base, co_await past.load(PastState::Base::kNewest));
  CO_TRY(co_await past.advance());
  if (directory.empty()) directory = fmt::format("replay-{}", target.value);
  CO_ASSIGN_OR_RETURN(const SavedImage image, co_await save_past(viewer.seams(), past, directory));
  print_replayed(viewer, directory + "/" + image_name(target), image, base);
  if (past.point().position.digest == Digest{})
    viewer.note(
        fmt::format("txid {} is within a frame: the viewers read this image, but no "
                    "replica starts from it",
                    target.value));
  co_return ok();
}

Task<Result<void>> debug_transaction(KeptHistory& history, StateMachine& machine, LogMoment to) {
  CO_ASSIGN_OR_RETURN(const TxId target, co_await history.txid_at(to));
  PastState past(history, machine, target);
  past.debug_target();
  CO_TRY(co_await past.load(PastState::Base::kNewest));
  CO_TRY(co_await past.advance());
  history.viewer().note(fmt::format("this program applies transaction {}", target.value));
  co_return ok();
}

}  // namespace varve
