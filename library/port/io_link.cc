#include "library/port/io_link.h"

namespace varve {
namespace {

// A thread that always has more to do must not hold its batch back.
constexpr std::size_t kWorkOfBatchMax = 256;

}  // namespace

void IoLink::add(Side& from, Side& to, Work work) {
  from.batch.push_back(std::move(work));
  if (from.batch.size() == kWorkOfBatchMax) return flush(from, to);
  if (from.batch.size() > 1) return;
  if (!from.flushes) from.flushes.emplace();
  const auto later = [this, &from, &to] { flush(from, to); };
  // A thread first reads all sockets that are ready. The loop makes its answers in one go, and may
  // then apply for long.
  from.flushes->add(&from == &loop_ ? kj::evalLater(kj::cp(later)) : kj::evalLast(kj::cp(later)));
}

void IoLink::flush(Side& from, Side& to) {
  const std::size_t size = from.batch.size();
  if (size == 0) return;
  threads_.post(to.number, [self = shared_from_this(), &to, batch = std::move(from.batch)] {
    for (const Work& work : batch)
      if (!to.is_closed) work();
  });
  from.batch = {};
  from.batch.reserve(size);
}

void IoLink::close(Side& side) {
  side.is_closed = true;
  side.flushes.reset();
  side.batch.clear();
}

}  // namespace varve
