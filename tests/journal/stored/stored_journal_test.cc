// A journal in a store, and the shortest story for each rule of docs/internals/store-protocol.md.
#include "tests/journal/stored/stored_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using namespace std::chrono_literals;

class InStore : public StoredFixture {
 protected:
  // The next creates in this folder get these errors.
  static SimStore::Hook failing(std::string folder, std::deque<ErrorCode> codes) {
    return [folder = std::move(folder), codes = std::move(codes)](const Call& call) mutable {
      if (call.verb != Call::kCreate || !call.name.starts_with(folder) || codes.empty())
        return ok();
      const ErrorCode code = codes.front();
      codes.pop_front();
      return Result<void>(fail(code, "as planned"));
    };
  }
  static bool holds(Process& process) {
    return process.writer->hold()->holds(process.machine.clock().since_boot());
  }
  // The writer does not notice a successor by itself.
  Gate& blind(Process& process) { return hold_requests(process, Call::kGet, "epochs/"); }
  void rot(const std::string& name) { store_.objects.at(name).at(20) ^= std::byte{1}; }

  // A candidate sleeps while another one leads and trims. Then it finds the name of its fence free.
  Result<kj::Own<JournalWriter>> make_stale_fence(Process& first) {
    blind(first);
    const std::string name = tail_object(first.writer->end().txid.next());
    Process& sleeper = open();
    Gate& fence = hold_requests(sleeper, Call::kCreate, name);
    auto standing = stand(sleeper);
    reach(fence);
    must(wait(append(first, "a")));
    must(wait(append(first, "b")));
    commit(lead(), {"c"});
    rest();
    CHECK(!store_.objects.contains(name));
    const std::size_t objects = store_.names("tail/").size();
    fence.open();
    auto stood = wait(standing);
    CHECK(store_.objects.contains(name));
    EXPECT_EQ(store_.names("tail/").size(), objects + 1) << "nothing may follow a stale fence";
    return stood;
  }
};

// --- Opening ---

TEST_F(InStore, a_store_that_ignores_the_condition_is_refused) {
  store_.faults.ignores_condition = true;
  EXPECT_EQ(code_of(open_log(world_.seams())), ErrorCode::kRefused);
  EXPECT_FALSE(store_.objects.contains("VERSION"));
  store_.faults.ignores_condition = false;
  ASSERT_TRUE(open_log(world_.seams()));
  store_.faults.ignores_condition = true;
  EXPECT_EQ(code_of(open_log(world_.seams())), ErrorCode::kRefused) << "also with a journal";
}

TEST_F(InStore, a_log_without_its_version_is_not_made_anew) {
  commit(lead(), {"a"});
  store_.objects.erase("VERSION");
  EXPECT_EQ(code_of(open_log(world_.seams())), ErrorCode::kDamaged);
}

TEST_F(InStore, an_absent_store_and_a_wrong_key_are_not_taken_for_an_empty_store) {
  store_.faults.away = true;
  EXPECT_EQ(code_of(open_log(world_.seams())), ErrorCode::kIo);
  store_.faults = {.denied = true};
  EXPECT_EQ(code_of(open_log(world_.seams())), ErrorCode::kPermission);
}

TEST_F(InStore, another_archive_is_refused_and_a_new_name_of_the_same_is_not) {
  use_archive();
  commit(lead(), {"a", "b"});
  rest();
  place_.archive.reset();
  EXPECT_THAT(history(), ElementsAre("a", "b"));
  place_.archive = must(parse_store_address("store://other/rm"));
  EXPECT_EQ(code_of(try_history()), ErrorCode::kInvalidArgument);
  stores_.at("store://other/rm").objects = std::exchange(archive_.objects, {});
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

// --- Taking over ---

TEST_F(InStore, two_candidates_never_get_the_same_epoch) {
  Process& slow = open();
  Gate& fence = hold_requests(slow, Call::kCreate, "tail/");
  auto standing = stand(slow);
  reach(fence);
  EXPECT_EQ(lead().writer->epoch(), Epoch{2});
}

TEST_F(InStore, a_candidate_without_force_gives_way_to_a_rival) {
  Process& late = open();
  Process& first = lead();
  const WriterClaim claim{.force = false, .silent = Epoch{0}};
  EXPECT_EQ(code_of(wait(late.journal->become_writer(claim))), ErrorCode::kBusy);
  rest();
  EXPECT_TRUE(holds(first));
}

TEST_F(InStore, a_candidate_finds_what_was_trimmed_before_its_claim) {
  Process& first = lead();
  rest();
  Process& second = open();
  Gate& claim = hold_requests(second, Call::kCreate, "epochs/");
  auto standing = stand(second);
  reach(claim);
  commit(first, {"a", "b", "c"});
  rest();
  claim.open();
  second.writer = must(wait(standing));
  commit(second, {"d"});
  EXPECT_THAT(history(), ElementsAre("a", "b", "c", "d"));
}

TEST_F(InStore, a_candidate_that_reads_a_higher_epoch_gives_up) {
  Process& slow = open();
  Gate& claim = hold_answers(slow, Call::kCreate, "epochs/");
  auto standing = stand(slow);
  reach(claim);
  Process& second = lead();
  claim.open();
  EXPECT_EQ(code_of(wait(standing)), ErrorCode::kFenced);
  EXPECT_TRUE(wait(append(second, "a")));
}

TEST_F(InStore, a_stale_fence_begins_no_reign) {
  store_.faults.stale_read = 1000;
  EXPECT_EQ(code_of(make_stale_fence(lead())), ErrorCode::kFenced);
  EXPECT_THAT(history(), ElementsAre("a", "b", "c"));
}

TEST_F(InStore, a_reader_is_not_misled_by_a_stale_fence) {
  Process& first = lead();
  Process& standby = open();
  const std::string behind = tail_object(first.writer->end().txid.next().next());
  StoreBytes trimmed;
  store_.after = [&](const Call&) {
    if (store_.objects.contains(behind)) trimmed = store_.objects.at(behind);
    return ok();
  };
  EXPECT_FALSE(make_stale_fence(first));
  store_.objects[behind] = trimmed;  // its request came twice
  Texts texts;
  const auto following = follow(standby, texts);
  rest();
  EXPECT_THAT(texts, ElementsAre("a", "b", "c"));
}

TEST_F(InStore, a_writer_that_slept_through_a_trim_and_a_purge_commits_nothing) {
  Process& old = lead();
  commit(old, {"a"});
  blind(old);
  Process& next = lead();
  commit(next, {"b", "c", "d"});
  checkpoint(next);
  ASSERT_GT(next.journal->start().txid, old.writer->end().txid);
  EXPECT_EQ(code_of(wait(append(old, "zombie"))), ErrorCode::kOutcomeUnknown);
  // An audit may have ended that term. The taken name must be enough too.
  const std::string taken = store_.names("tail/").back();
  EXPECT_EQ(code_of(wait(old.log().objects().create(taken, as_bytes("x")))), ErrorCode::kExists);
  EXPECT_THAT(history(), ElementsAre("c", "d"));
}

TEST_F(InStore, a_hot_standby_takes_over_while_the_archive_is_away) {
  use_archive();
  Process& first = lead();
  Process& standby = open();
  Texts texts;
  const auto following = follow(standby, texts);
  commit(first, {"a", "b"});
  rest();
  EXPECT_THAT(store_.names("parts/"), IsEmpty());
  archive_.faults.away = true;
  commit(lead(standby), {"c", "d"});
  rest();
  EXPECT_THAT(texts, ElementsAre("a", "b", "c", "d"));
  archive_.faults.away = false;
  EXPECT_EQ(history(), texts);
}

TEST_F(InStore, S11_each_segment_of_a_backlog_is_trimmed_when_it_is_packed) {
  use_archive();
  Process& writer = lead();
  rest();
  archive_.faults.away = true;
  commit(writer, {"a", "b", "c", "d", "e", "f", "g", "h"});
  world_.run_for(2 * place_.patience);  // then one attempt has the whole backlog
  const std::size_t backlog = store_.names("tail/").size();
  const std::size_t segments = store_.names("segments/").size();
  archive_.faults.away = false;
  archive_.latency = 300ms;
  for (int i = 0; i < 1000 && store_.names("tail/").size() == backlog; ++i) world_.run_for(100ms);
  EXPECT_LT(store_.names("tail/").size(), backlog);
  EXPECT_LE(store_.names("segments/").size(), segments + 2);
}

// --- Committing ---

TEST_F(InStore, frames_gather_while_a_commit_is_under_way) {
  Process& writer = lead();
  const std::size_t before = store_.names("tail/").size();
  auto a = append(writer, "a");
  auto b = append(writer, "b");
  must(wait(append(writer, "c")));
  EXPECT_THAT(store_.names("tail/"), SizeIs(before + 2));
  Texts texts;
  const LogPosition inside = must(wait(b))->header().position();
  must(wait(read_into(texts, must(wait(open().journal->read_after(inside))))));
  EXPECT_THAT(texts, ElementsAre("c"));
}

TEST_F(InStore, the_commit_interval_limits_the_requests) {
  options_.commit_interval = 1s;
  Process& writer = lead();
  const auto began = world_.clock().now();
  commit(writer, {"a", "b", "c"});
  EXPECT_GE(world_.clock().now() - began, 2s);
}

TEST_F(InStore, a_commit_whose_answer_is_lost_is_in_the_log_once) {
  Process& writer = lead();
  store_.after = failing("tail/", {ErrorCode::kIo});
  commit(writer, {"a", "b"});
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

TEST_F(InStore, a_commit_that_may_still_arrive_is_never_called_refused) {
  Process& writer = lead();
  store_.before = failing("tail/", {ErrorCode::kIo});
  store_.faults.full = true;
  const auto appended = wait(append(writer, "a"));
  ASSERT_EQ(code_of(appended), ErrorCode::kOutcomeUnknown);
  EXPECT_FALSE(holds(writer));
  store_.faults.full = false;
  const Ticket ticket = appended.error().ticket().value_or(Ticket());
  EXPECT_EQ(must(wait(open().journal->outcome(ticket))), Outcome::kUnknownYet);
  EXPECT_EQ(must(wait(lead().journal->outcome(ticket))), Outcome::kNever);
}

TEST_F(InStore, own_bytes_that_are_not_durable_yet_are_no_commit) {
  StoredObjects& objects = open().log().objects();
  store_.faults.vanishes = 1000;
  auto first_request = objects.store().create("tail/x", as_bytes("a"));
  world_.run_for(store_.latency);
  store_.faults = {};
  must(wait(objects.create("tail/x", as_bytes("a"))));
  EXPECT_TRUE(store_.objects.contains("tail/x"));
}

TEST_F(InStore, a_writer_goes_on_after_the_store_was_full) {
  Process& writer = lead();
  commit(writer, {"a"});
  store_.faults.full = true;
  EXPECT_EQ(code_of(wait(append(writer, "refused"))), ErrorCode::kNoSpace);
  store_.faults.full = false;
  commit(writer, {"b"});
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

TEST_F(InStore, R97_a_store_counts_as_full_from_a_refusal_to_a_commit_or_for_some_seconds) {
  Process& writer = lead();
  for (const bool commits : {true, false}) {
    store_.faults.full = true;
    EXPECT_FALSE(wait(append(writer, "refused")));
    EXPECT_TRUE(writer.journal->is_full());
    store_.faults.full = false;
    if (commits)
      commit(writer, {"a"});
    else
      world_.run_for(10s);
    EXPECT_FALSE(writer.journal->is_full());
  }
}

TEST_F(InStore, S16_an_image_that_does_not_fit_leaves_no_parts) {
  Process& writer = lead();
  const LogPosition at = commit(writer, {"a"});
  // The quota ends at each part in turn, and at last at the head.
  std::size_t room = 0;
  std::size_t creates = 0;
  store_.before = [&](const Call& call) -> kj::Promise<Result<void>> {
    if (call.verb == Call::kCreate && call.name.find("images") != std::string::npos &&
        ++creates > room)
      return Result<void>(fail(ErrorCode::kNoSpace, "the quota is used up"));
    return Result<void>();
  };
  for (; code_of(put_image(writer, at)) == ErrorCode::kNoSpace; ++room, creates = 0) {
    rest();
    EXPECT_THAT(store_.names("parts/images."), IsEmpty()) << room;
  }
  EXPECT_GT(room, 2U);
  EXPECT_THAT(must(wait(open().log().images().counted(1))), ElementsAre(at.txid));
}

TEST_F(InStore, S16_a_failed_image_leaves_the_parts_of_another_process_with_the_same_file) {
  Process& writer = lead();
  const LogPosition at = commit(writer, {"a"});
  ImageDirectory& file = own_images(writer);
  must(wait(file.save({writer.journal->namespace_id(), 0, at}, [](ImageSink&) {}, {})));
  Process& other = open();
  Gate& head = hold_requests(writer, Call::kCreate, "images/");
  auto first = writer.log().images().put(file, at.txid);
  world_.run_for(200ms);
  ASSERT_TRUE(head.reached);
  store_.faults.full = true;
  EXPECT_EQ(code_of(wait(other.log().images().put(file, at.txid))), ErrorCode::kNoSpace);
  store_.faults.full = false;
  head.open();
  must(wait(first));
  EXPECT_THAT(must(wait(open().log().images().counted(1))), ElementsAre(at.txid));
}

TEST_F(InStore, S16_the_parts_of_an_image_stay_while_its_head_is_in_doubt) {
  Process& writer = lead();
  const LogPosition at = commit(writer, {"a"});
  ImageDirectory& file = own_images(writer);
  must(wait(file.save({writer.journal->namespace_id(), 0, at}, [](ImageSink&) {}, {})));
  store_.after = [](const Call& call) -> kj::Promise<Result<void>> {
    if (call.name.starts_with("images/")) return Result<void>(fail(ErrorCode::kIo, "no answer"));
    return Result<void>();
  };
  EXPECT_EQ(code_of(wait(writer.log().images().put(file, at.txid))), ErrorCode::kIo);
  store_.after = nullptr;
  store_.faults.full = true;
  EXPECT_EQ(code_of(wait(writer.log().images().put(file, at.txid))), ErrorCode::kNoSpace);
  store_.faults.full = false;
  EXPECT_THAT(must(wait(open().log().images().counted(1))), ElementsAre(at.txid));
}

TEST_F(InStore, a_transaction_in_parts_is_all_or_nothing) {
  const std::string large(3000, 'x');
  Process& first = lead();
  commit(first, {large});
  hold_requests(first, Call::kCreate, "parts/tail.");
  auto unfinished = append(first, large + "y");
  rest();
  commit(lead(), {"b"});
  EXPECT_THAT(history(), ElementsAre(large, "b"));
  rest();
  EXPECT_THAT(store_.names("parts/tail."), IsEmpty());
}

TEST_F(InStore, a_trim_leaves_the_parts_whose_head_is_still_to_come) {
  const std::string large(3000, 'x');
  Process& writer = lead();
  Gate& head = hold_requests(writer, Call::kCreate, "tail/");
  auto appended = append(writer, large);
  rest();
  head.open();
  must(wait(appended));
  EXPECT_THAT(history(), ElementsAre(large));
}

TEST_F(InStore, a_transaction_of_64_mib_fits_objects_of_128_kib) {
  store_.traits.object_bytes_max = 128u << 10;
  const Texts texts = {std::string(64u << 20, 'x'), "b"};
  commit(lead(), texts);
  rest();
  EXPECT_LT(store_.bytes(), 65u << 20);
  EXPECT_TRUE(history() == texts);
}

TEST_F(InStore, a_journal_stays_within_its_budget_and_goes_on_after_an_image) {
  store_.traits.budget_bytes = 1u << 20;
  Process& writer = lead();
  const std::string text(20'000, 'x');
  for (int i = 0; i < 100 && wait(append(writer, text)); ++i) world_.run_for(600ms);
  rest();
  const auto refused = wait(append(writer, text + text));
  ASSERT_EQ(code_of(refused), ErrorCode::kNoSpace);
  EXPECT_THAT(refused.error().text(), HasSubstr("archive="));
  EXPECT_LT(store_.bytes(), store_.traits.budget_bytes * 11 / 10);
  must(put_image(writer, writer.writer->committed()));
  EXPECT_FALSE(wait(append(writer, text + text)));
  rest();
  EXPECT_TRUE(wait(append(writer, text + text)));
}

TEST_F(InStore, R76_a_writer_without_room_tells_of_the_segment_that_it_begins) {
  store_.traits.budget_bytes = 1u << 20;
  Process& writer = lead();
  must(wait(append(writer, "a")));
  const LogPosition before = writer.writer->committed();
  bool is_told = false;
  const auto told = writer.writer->when_own_record_commits()
                        .then([&] { is_told = true; })
                        .eagerlyEvaluate(nullptr);
  EXPECT_EQ(code_of(wait(append(writer, std::string(1u << 20, 'x')))), ErrorCode::kNoSpace);
  rest();
  EXPECT_EQ(writer.writer->committed().txid, before.txid.next());
  EXPECT_TRUE(is_told);
}

// --- Reading ---

TEST_F(InStore, a_watch_wakes_the_standby) {
  store_.traits.poll_interval = 1min;
  Process& writer = lead();
  Texts texts;
  const auto following = follow(open(), texts);
  world_.run_for(100ms);
  commit(writer, {"a"});
  world_.run_for(3 * store_.latency);
  EXPECT_THAT(texts, ElementsAre("a"));
}

TEST_F(InStore, a_reader_whose_next_object_was_trimmed_reads_on_in_the_segments) {
  Process& writer = lead();
  Process& standby = open();
  commit(writer, {"a", "b", "c"});
  rest();
  Texts texts;
  const auto following = follow(standby, texts);
  rest();
  EXPECT_THAT(texts, ElementsAre("a", "b", "c"));
}

TEST_F(InStore, the_newest_end_is_found_behind_a_trim) {
  Process& writer = lead();
  Process& standby = open();
  const LogPosition acknowledged = commit(writer, {"a"});
  Gate& listing = hold_requests(standby, Call::kList, "tail");
  auto end = standby.journal->newest_end();
  commit(writer, {"b"});
  rest();
  listing.open();
  EXPECT_GE(must(wait(end)).txid, acknowledged.txid);
}

TEST_F(InStore, the_newest_end_is_not_taken_from_a_slow_listing) {
  Process& standby = open();
  Process& writer = lead();
  const LogPosition acknowledged = commit(writer, {"a"});
  Gate& tail = hold_requests(standby, Call::kList, "tail");
  Gate& segments = hold_requests(standby, Call::kList, "segments");
  auto end = standby.journal->newest_end();
  commit(writer, {"b"});
  rest();
  tail.open();
  reach(segments);
  commit(writer, {"c"});
  checkpoint(writer);
  segments.open();
  EXPECT_GE(must(wait(end)).txid, acknowledged.txid);
}

TEST_F(InStore, a_segment_outlives_the_listings_that_may_miss_the_next_one) {
  Process& writer = lead();
  rest();
  const std::string newest = store_.names("segments/").back();
  const LogPosition end = commit(writer, {"a", "b"});
  const auto began = world_.clock().now();
  must(put_image(writer, end));
  must(wait(writer.journal->purge(end.txid)));
  EXPECT_FALSE(store_.objects.contains(newest));
  EXPECT_GT(world_.clock().now() - began, writer.log().listing_time_max());
}

TEST_F(InStore, a_deposed_writer_does_not_know_the_newest_end) {
  Process& old = lead();
  commit(lead(), {"a"});
  EXPECT_EQ(code_of(wait(old.journal->newest_end())), ErrorCode::kBusy);
}

TEST_F(InStore, the_newest_end_of_the_writer_is_not_behind_that_of_a_standby) {
  Process& writer = lead();
  Gate& answer = hold_answers(writer, Call::kCreate, "tail/");
  auto appended = append(writer, "a");
  reach(answer);
  const LogPosition shown = must(wait(open().journal->newest_end()));
  EXPECT_EQ(must(wait(writer.journal->newest_end())), shown);
}

TEST_F(InStore, a_segment_that_is_listed_before_it_is_durable_is_no_damage) {
  Process& writer = lead();
  Gate& head = hold_requests(writer, Call::kCreate, "segments/");
  commit(writer, {"a"});
  reach(head);
  store_.faults = {.vanishes = 1000, .delay_max = 1h};
  head.open();
  EXPECT_THAT(history(), ElementsAre("a"));
}

TEST_F(InStore, a_hole_in_the_tail_is_damage_and_gets_no_fence) {
  Process& writer = lead();
  Process& standby = open();
  const std::string name = tail_object(must(wait(append(writer, "a")))->header().first());
  commit(writer, {"b"});
  rot(name);
  EXPECT_EQ(code_of(try_history()), ErrorCode::kDamaged);
  store_.objects.erase(name);
  const auto stood = wait(stand(standby));
  ASSERT_EQ(code_of(stood), ErrorCode::kDamaged);
  EXPECT_THAT(stood.error().text(), HasSubstr(name));
  EXPECT_FALSE(store_.objects.contains(name));
}

// --- Packing, trimming, purging ---

TEST_F(InStore, the_tail_stays_short) {
  options_.segment_objects = 3;
  Process& writer = lead();
  for (int i = 0; i < 20; ++i) must(wait(append(writer, "a")));
  rest();
  EXPECT_LE(store_.names("tail/").size(), 1u + 3);
  EXPECT_THAT(history(), SizeIs(20));
}

TEST_F(InStore, nothing_is_trimmed_before_it_is_packed) {
  Process& writer = lead();
  commit(writer, {"a", "b"});
  rest();
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

TEST_F(InStore, a_writer_with_a_successor_trims_nothing) {
  Process& old = lead();
  rest();
  Gate& looks = blind(old);
  Process& next = open();
  Gate& fence = hold_requests(next, Call::kCreate, "tail/");
  auto standing = stand(next);
  reach(fence);
  must(wait(append(old, "a")));
  commit(old, {"b", "c"});
  rest();
  looks.open();
  rest();
  fence.open();
  next.writer = must(wait(standing));
  EXPECT_GT(next.writer->end().txid, old.writer->committed().txid);
}

TEST_F(InStore, a_writer_with_a_successor_purges_nothing) {
  Process& old = lead();
  const LogPosition end = commit(old, {"a", "b", "c"});
  must(put_image(old, end));
  rest();
  lead();
  EXPECT_EQ(code_of(wait(old.journal->purge(end.txid))), ErrorCode::kFenced);
  EXPECT_THAT(history(), ElementsAre("a", "b", "c"));
}

TEST_F(InStore, a_purge_ends_at_an_image_in_the_store_and_leaves_the_newest_segment) {
  Process& writer = lead();
  must(put_image(writer, commit(writer, {"a"})));
  must(wait(writer.journal->purge(commit(writer, {"b", "c", "d"}).txid)));
  EXPECT_THAT(history(), ElementsAre("b", "c", "d"));
  checkpoint(writer);
  EXPECT_THAT(history(), ElementsAre("c", "d"));
  EXPECT_THAT(store_.names("segments/"), SizeIs(2));  // and the mark
}

TEST_F(InStore, a_head_that_comes_again_after_a_purge_is_no_part_of_the_log) {
  Process& writer = lead();
  commit(writer, {"a", "b"});
  rest();
  const auto head = *store_.objects.find(store_.names("segments/").back());
  commit(writer, {"c"});
  checkpoint(writer);
  ASSERT_TRUE(store_.objects.insert(head).second);
  EXPECT_THAT(history(), ElementsAre("b", "c"));
}

TEST_F(InStore, a_segment_that_is_stored_wrongly_is_packed_again) {
  Process& writer = lead();
  rest();
  bool rotted = false;
  store_.after = [&](const Call& call) {
    if (call.name.starts_with("parts/segments") && !std::exchange(rotted, true)) rot(call.name);
    return ok();
  };
  const LogPosition a = commit(writer, {"a"});
  commit(writer, {"b"});
  rest();
  EXPECT_FALSE(store_.objects.contains(tail_object(a.txid)));
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

TEST_F(InStore, the_objects_of_a_damaged_segment_stay_in_the_tail) {
  Process& first = lead();
  const LogPosition a = commit(first, {"a"});
  commit(first, {"b"});
  world_.run_for(200ms);
  first.writer = nullptr;
  rot(store_.names("parts/segments").back());
  lead();
  rest();
  EXPECT_TRUE(store_.objects.contains(tail_object(a.txid)));
  EXPECT_TRUE(world_.log_contains("stay in the tail"));
}

// --- Images ---

TEST_F(InStore, an_image_goes_only_when_enough_newer_ones_are_whole) {
  Process& writer = lead();
  for (const char* text : {"a", "b", "c"}) must(put_image(writer, commit(writer, {text})));
  rot(store_.names("parts/images").back());
  Process& other = open();
  must(wait(other.log().images().retain(2)));
  const auto images = must(wait(other.log().images().list()));
  ASSERT_THAT(images, SizeIs(2));
  for (const StoredImage& image : images)
    EXPECT_TRUE(wait(other.log().images().fetch(image.position.txid, own_images(other))));

  for (const char* text : {"d", "e"}) must(put_image(writer, commit(writer, {text})));
  const std::size_t parts = store_.names("parts/images").size();
  must(wait(other.log().images().retain(2)));
  EXPECT_THAT(store_.names("images/"), SizeIs(2));
  EXPECT_THAT(store_.names("parts/images"), SizeIs(parts / 5 * 2));
}

// --- Holding ---

TEST_F(InStore, a_successor_holds_only_after_the_old_hold) {
  Process& old = lead();
  EXPECT_TRUE(holds(old));
  blind(old);
  Process& next = lead();
  for (int ms = 0; ms < 600; ++ms, world_.run_for(1ms)) ASSERT_FALSE(holds(old) && holds(next));
  EXPECT_TRUE(holds(next));
}

TEST_F(InStore, a_hold_counts_from_when_the_look_was_sent) {
  Process& old = lead();
  Gate& answer = hold_answers(old, Call::kGet, claim_object(Epoch{2}));
  reach(answer);
  hold_requests(old, Call::kGet, claim_object(Epoch{2}));
  Process& next = lead();
  world_.run_for(kStoreLease / 2);
  answer.open();
  world_.run_for(10ms);
  EXPECT_TRUE(holds(next));
  EXPECT_FALSE(holds(old));
}

}  // namespace
}  // namespace varve
