#include "tools/repair/plan_text.h"

#include <fmt/format.h>
#include <algorithm>

#include "editlog/verify/recovery_record.h"

namespace varve {
namespace {

constexpr std::size_t kLinesOfOneKindMax = 20;

std::string txids_text(TxId first, TxId last) {
  if (first == last) return fmt::format("txid {}", first.value);
  return fmt::format("txids {} to {}", first.value, last.value);
}

class PlanText {
 public:
  PlanText(const Inventory& all, const RepairPlan& plan)
      : all_(all), plan_(plan), chain_(plan.chain) {}

  std::vector<std::string> lines() && {
    add("journal", fmt::format("{}: namespace {}, lineage {}; images in {}", all_.folders.home,
                               to_hex(all_.id.namespace_id), all_.id.lineage, all_.folders.images));
    add_damage();
    add_sources();
    add_losses();
    add_result();
    return std::move(lines_);
  }

 private:
  void add(std::string_view kind, const std::string& text) {
    lines_.push_back(fmt::format("{:<8} {}", kind, text));
  }

  void add_some(std::string_view kind, const std::vector<std::string>& texts) {
    for (std::size_t i = 0; i < std::min(texts.size(), kLinesOfOneKindMax); ++i)
      add(kind, texts[i]);
    if (texts.size() > kLinesOfOneKindMax)
      add(kind, fmt::format("and {} more", texts.size() - kLinesOfOneKindMax));
  }

  void add_damage() {
    std::vector<std::string> texts;
    for (const LocatedFinding& finding : all_.damage) texts.push_back(finding.line(finding.file));
    for (const FoundImage& image : all_.images)
      if (image.own && !image.defect.empty()) texts.push_back(image.defect);
    add_some("damaged", texts);
  }

  void add_sources() {
    std::vector<std::string> texts;
    for (const auto& [run, last] : chain_.pieces)
      if (!run->own)
        texts.push_back(txids_text(run->before.txid.next(), last.txid) + " from " +
                        run->file.folder);
    for (const FoundImage* image : plan_.images)
      if (!image->own) texts.push_back("the image " + image->file.text());
    add_some("take", texts);
    add("keep", chain_.pieces.empty()
                    ? fmt::format("the state of txid {}, with an empty log", chain_.end.txid.value)
                    : txids_text(chain_.start.txid.next(), chain_.end.txid));
  }

  bool changes_no_state(const TxidRange& hole) const {
    TxId txid = hole.first;
    while (txid <= hole.last && all_.idle.contains(txid)) txid = txid.next();
    return txid > hole.last || std::ranges::any_of(plan_.images, [&](const FoundImage* image) {
             return image->point->position.txid >= hole.last;
           });
  }

  void add_losses() {
    const TxId end = chain_.end.txid;
    if (all_.small.start && all_.small.start->txid < chain_.start.txid)
      add("purge", txids_text(all_.small.start->txid.next(), chain_.start.txid) +
                       ": an image has their effect on the state");
    for (const TxidRange& hole : chain_.holes()) {
      const std::string txids = txids_text(hole.first, hole.last);
      if (changes_no_state(hole))
        add("fill", txids + " with placeholders: the state lacks nothing");
      else
        add("LOSE", txids + ": later transactions are applied without them");
    }
    if (plan_.lost_upto)
      add(plan_.one_of_several ? "drop" : "LOSE",
          fmt::format("{}: no copy that was named has a good txid {}",
                      txids_text(end.next(), *plan_.lost_upto), end.next().value));
    if (plan_.founder && !plan_.founder->address.empty())
      add("LOSE",
          fmt::format("every txid from {} on that only other members have; the members were {}",
                      end.next().value, members_text(all_.facts.newest)));
    else if (all_.open_end || (all_.small.marks.empty() && plan_.founder))
      add("doubt", fmt::format("the end of the log is damaged: it may have gone on behind txid {}",
                               plan_.lost_upto.value_or(end).value));
  }

  void add_result() {
    std::vector<std::string> names;
    for (const FilePath& file : plan_.aside)
      names.push_back(original_name(file.text(), plan_.number));
    add_some("aside", names);
    if (plan_.founder) {
      add("result", fmt::format("lineage {}: nodes, images and backups of lineage {} do not fit it",
                                plan_.slots.lineage, all_.id.lineage));
      if (!plan_.founder->address.empty())
        add("result", plan_.founder->address + " is the only member");
    } else if (plan_.slots.tail_unknown) {
      add("result", "the node does not vote until a writer has filled it up");
    } else {
      add("result", "the same lineage: all frames keep their bytes");
    }
  }

  const Inventory& all_;
  const RepairPlan& plan_;
  const LogChain& chain_;
  std::vector<std::string> lines_;
};

}  // namespace

std::vector<std::string> plan_lines(const Inventory& all, const RepairPlan& plan) {
  return PlanText(all, plan).lines();
}

}  // namespace varve
