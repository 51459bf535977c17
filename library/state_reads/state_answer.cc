#include "library/state_reads/state_answer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <exception>
#include <ranges>
#include <vector>

#include "base/out_of_memory.h"
#include "base/result.h"
#include "library/json/element.h"
#include "library/state_reads/map_reader.h"

namespace varve {
namespace {

// A page, and the changes of one answer, end with the record or transaction that passes this size.
constexpr std::size_t kPartBytes = 512U << 10;
constexpr std::size_t kStateAnswerBytesMax = 1U << 30;
// A position comes back in a question, as hexadecimal digits.
constexpr std::size_t kPositionBytesMax = 48U << 10;

class StateAnswer {
 public:
  StateAnswer(const View& view, const StateRead& read) : view_(view), read_(read) {}

  Result<std::string> make() {
    TRY(choose_maps());
    if (question_.kind == state_wire::Question::Kind::kMaps) return list();
    if (question_.kind == state_wire::Question::Kind::kChanges) return changes();
    return records(chosen_.begin()->second);
  }

 private:
  Result<void> choose_maps() {
    const auto& all = read_.maps.places;
    if (question_.maps.empty()) chosen_ = all;
    for (const std::string& name : question_.maps) {
      if (!all.contains(name))
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("the state has no map {:?}; it has {}", name.substr(0, 100),
                                fmt::join(all | std::views::keys, ", ")));
      chosen_.insert(*all.find(name));
    }
    for (const auto& [name, place] : chosen_) names_.at(place) = &name;
    return ok();
  }

  MapReader& reader(std::size_t place) {
    std::unique_ptr<MapReader>& made = readers_.at(place);
    if (made == nullptr)
      made = read_.maps.records != nullptr
                 ? read_record_map(*read_.maps.records, *view_.state(), place, question_,
                                   read_.schema.get())
                 : read_encoded_map(*read_.maps.encoded, *view_.state(), place, question_);
    return *made;
  }

  Result<std::string> list() {
    for (const auto& [name, place] : chosen_) {
      ASSIGN_OR_RETURN(const std::uint64_t size, reader(place).size());
      body_.bytes(name).number(size);
    }
    return body_.take();
  }

  // Calls `write` for the records behind `position`, until the body has `end_bytes` or `limit` more
  // records. Returns the position of the last record, or an empty text at the end of the map.
  Result<std::string> write_page(std::size_t place, std::string_view position,
                                 std::size_t end_bytes, std::uint64_t limit, const auto& write) {
    MapReader& map = reader(place);
    std::string last;
    std::uint64_t count = 0;
    bool has_more = false;
    const auto visit = [&](StoredRecord stored) -> Result<bool> {
      has_more = !last.empty();
      if (has_more) return false;
      TRY(map.show(stored, shown_));
      write();
      if (++count >= limit || body_.size() >= end_bytes) last = map.position_of(stored);
      if (last.size() > kPositionBytesMax) last.clear();  // the page goes on to a shorter key
      return true;
    };
    TRY(map.scan(position, visit));
    return has_more ? last : "";
  }

  Result<std::string> records(std::size_t place) {
    const auto write = [this] { body_.bytes(shown_.key).bytes(shown_.record); };
    std::string next;
    if (question_.kind == state_wire::Question::Kind::kRecord) {
      TRY(reader(place).find(question_.key.value_or(""), [&](StoredRecord stored) {
        return reader(place).show(stored, shown_).transform(write).transform([] { return false; });
      }));
    } else {
      std::optional<std::string> position = bytes_from_hex(question_.token);
      if (!position)
        return fail(ErrorCode::kInvalidArgument, "next: expected the `next` of an earlier page");
      if (question_.key) position = kPositionOfKey + *question_.key;
      ASSIGN_OR_RETURN(next, write_page(place, *position, 2 * kPartBytes, question_.limit, write));
    }
    return FieldWriter().bytes(hex_of(as_bytes(next))).fields(body_).take();
  }

  Result<std::string> changes() {
    const std::uint64_t choice = ChangeCursor::choice_of(question_.maps);
    ChangeRing::Tail tail = read_.ring->after(read_.cursor ? read_.cursor->txid : view_.txid());
    // The view and the ring must be of one state (C3).
    if (tail.extent.generation != read_.generation)
      return fail(ErrorCode::kBusy, "this replica has loaded its state anew: ask again");
    ChangeCursor cursor = read_.cursor.value_or(
        {.txid = view_.txid(), .choice = choice, .copy = ChangeCursor::Copy()});
    if (read_.cursor) TRY(cursor.check(tail.extent, choice));
    TRY(write_changes(tail, cursor));
    // A page follows all changes of its view, so no older change can undo the page (C5).
    if (cursor.copy && !cursor.is_behind) TRY(write_copy(cursor));
    FieldWriter out;
    state_wire::write_head(out, {.starts_over = !read_.cursor,
                                 .cursor = cursor.text(),
                                 .txid = cursor.txid,
                                 .is_exact = !cursor.copy});
    return out.fields(body_).take();
  }

  // The ring may have later transactions, which no reader may see yet (C2).
  Result<void> write_changes(ChangeRing::Tail& tail, ChangeCursor& cursor) {
    std::optional<ChangeRing::Transaction> next = tail.next();
    const auto checksum = [&] { return next ? next->checksum_before : tail.extent.checksum; };
    // A restore, a repair, a forced skip or a changed replay gives a txid another state
    // (C4).
    if (read_.cursor && (cursor.txid > view_.txid() || cursor.checksum != checksum()))
      return fail(ErrorCode::kExpired,
                  fmt::format("the cursor is of a state at txid {} that this replica has not had",
                              cursor.txid.value));
    for (; next && next->txid <= view_.txid(); next = tail.next()) {
      if (body_.size() >= kPartBytes && next->txid > cursor.txid) break;
      cursor.txid = next->txid;
      bool has_head = false;
      for (Bytes rest = next->changes; !rest.empty();) {
        const NotedChange change = ChangeNotes::take_first(rest);
        if (names_.at(change.map) == nullptr) continue;
        if (!std::exchange(has_head, true))
          state_wire::write_transaction(body_, next->txid, false, next->wall_us, next->submitter);
        TRY(reader(change.map).show(change.stored, shown_));
        state_wire::write_change(body_, *names_[change.map], shown_, change.is_erased);
      }
    }
    cursor.is_behind = next && next->txid <= view_.txid();
    if (!cursor.is_behind) cursor.txid = view_.txid();
    cursor.checksum = checksum();
    return ok();
  }

  Result<void> write_copy(ChangeCursor& cursor) {
    const ChangeCursor::Copy from = *std::exchange(cursor.copy, std::nullopt);
    const std::size_t end_bytes = body_.size() + kPartBytes;
    bool has_head = false;
    for (auto map = chosen_.lower_bound(from.map); map != chosen_.end() && !cursor.copy; ++map) {
      const auto write = [&] {
        if (!std::exchange(has_head, true))
          state_wire::write_transaction(body_, view_.txid(), true, 0, "");
        state_wire::write_change(body_, map->first, shown_, false);
      };
      const std::string_view position = map->first == from.map ? from.position : std::string_view();
      ASSIGN_OR_RETURN(std::string last,
                       write_page(map->second, position, end_bytes, UINT64_MAX, write));
      if (!last.empty()) cursor.copy = {map->first, std::move(last)};
    }
    return ok();
  }

  const View& view_;
  const StateRead& read_;
  const state_wire::Question& question_ = read_.question;
  std::map<std::string, std::size_t> chosen_;
  // Both have an element for each place. A map that is not chosen has no name.
  std::vector<const std::string*> names_{read_.maps.places.size(), nullptr};
  std::vector<std::unique_ptr<MapReader>> readers_{read_.maps.places.size()};
  KeyedRecord shown_;  // its memory serves each record
  FieldWriter body_;
};

}  // namespace

Result<Reply> answer_from(const View& view, const StateRead& read) {
  try {
    ASSIGN_OR_RETURN(std::string data, StateAnswer(view, read).make());
    // Only the JSON of one huge transaction can be so large. A new copy gets past it.
    if (data.size() > kStateAnswerBytesMax)
      return fail(read.cursor ? ErrorCode::kExpired : ErrorCode::kTooLarge,
                  fmt::format("the answer would have {} bytes; the limit is {}", data.size(),
                              kStateAnswerBytesMax));
    return Reply{0, std::move(data)};
  } catch (const std::exception& error) {
    return fail(is_lack_of_memory(error) ? ErrorCode::kBusy : ErrorCode::kRefused,
                fmt::format("reading the state: {}", text_of_exception(error)));
  }
}

}  // namespace varve
