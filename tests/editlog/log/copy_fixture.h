// A log that is one of several copies: not everything that is stored is committed.
#pragma once

#include "tests/editlog/log_fixture.h"

namespace varve {

class CopyOfLog : public LogFixture {
 protected:
  // Stored, and not known to be committed. The frames' headers say nothing of it either.
  LogPosition store(std::vector<FramePtr> frames) {
    take(world_.wait(log_->append(frames)));
    log_->check_invariants();
    for (const FramePtr& frame : frames) note(frame);
    return log_->end();
  }
  void open_quiet() {
    open();
    source_.set_committed(log_->committed().txid);
  }
  void reopen() {
    kill();
    open_quiet();
  }
  void cut(LogPosition to) {
    take(world_.wait(log_->cut(to)));
    log_->check_invariants();
    source_ = FrameSource(log_->end());
    source_.set_committed(log_->committed().txid);
    while (!last_txids_.empty() && last_txids_.back() > to.txid) {
      written_.pop_back();
      last_txids_.pop_back();
    }
  }
  std::vector<std::string> read_on(FrameReader& reader) {
    std::vector<std::string> frames;
    while (true) {
      const auto views = take(world_.wait(reader.next()));
      if (views.empty()) return frames;
      for (const FrameView& view : views) frames.push_back(line_of(*view.header, view.bytes()));
    }
  }
  std::vector<std::string> read_durable(TxId from = TxId{1}) {
    auto reader = take(world_.wait(log_->read_durable(from)));
    return read_on(*reader);
  }
  FramePtr configuration(std::uint32_t pause_seconds) {
    configuration_.txid = source_.end().txid.next();
    configuration_.pause_seconds = pause_seconds;
    return source_.seal(FrameKind::kConfiguration, false, {encode(configuration_)});
  }
  FramePtr segment_start_with_configuration() {
    return source_.seal(
        FrameKind::kSegmentStart, true,
        {encode(SegmentStart{.schema_name = "test", .configuration = configuration_})});
  }
  void expect_configurations(TxId newest, TxId committed) {
    EXPECT_EQ(log_->configuration().txid, newest);
    EXPECT_EQ(log_->committed_configuration().txid, committed);
  }
  void fill_disk() { world_.disk().set_capacity(0); }
  std::optional<LogPosition> find(std::uint64_t txid) {
    return take(world_.wait(log_->find(TxId{txid})));
  }

  Configuration configuration_;
};

}  // namespace varve
