#include "tools/history/moment.h"

#include <fmt/format.h>

#include <chrono>

#include "varve/detail/key_text.h"

namespace varve {

namespace {

// Takes the parts of a time from the front of a text. After a wrong part good() stays false.
class TimeText {
 public:
  explicit TimeText(std::string_view text) : rest_(text) {}

  bool good() const { return good_ && rest_.empty(); }
  bool at_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }
  bool take(char sign) {
    if (!rest_.starts_with(sign)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char sign) { good_ &= take(sign); }
  int number(int digits, int most) {
    int value = 0;
    for (; digits > 0 && at_digit(); --digits, rest_.remove_prefix(1))
      value = 10 * value + (rest_[0] - '0');
    good_ &= digits == 0 && value <= most;
    return value;
  }
  std::chrono::minutes hours_and_minutes() {
    const std::chrono::hours hours(number(2, 23));
    expect(':');
    return hours + std::chrono::minutes(number(2, 59));
  }
  std::chrono::microseconds seconds() {
    int us = 1'000'000 * number(2, 59);
    if (take('.')) {
      good_ &= at_digit();
      for (int unit = 100'000; at_digit(); unit /= 10) us += unit * number(1, 9);
    }
    return std::chrono::microseconds(us);
  }
  std::chrono::minutes zone() {
    if (take('+')) return hours_and_minutes();
    if (take('-')) return -hours_and_minutes();
    take('Z');
    return {};
  }

 private:
  std::string_view rest_;
  bool good_ = true;
};

std::optional<std::uint64_t> wall_us_in(TimeText text) {
  const std::chrono::year year(text.number(4, 9999));
  text.expect('-');
  const int month = text.number(2, 12);
  text.expect('-');
  const std::chrono::year_month_day date = year / month / text.number(2, 31);
  if (!date.ok()) return std::nullopt;
  std::chrono::microseconds time = std::chrono::sys_days(date).time_since_epoch();
  if (text.take('T') || text.take(' ')) {
    time += text.hours_and_minutes();
    if (text.take(':')) time += text.seconds();
    time -= text.zone();
  }
  if (!text.good() || time.count() < 0) return std::nullopt;
  return time.count();
}

}  // namespace

Result<LogMoment> parse_moment(std::string_view text) {
  if (text == "end") return LogMoment{};
  if (TxId txid; detail::read_key(text, txid.value)) return LogMoment{.txid = txid};
  if (const auto wall_us = wall_us_in(TimeText(text))) return LogMoment{.wall_us = wall_us};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no moment; expected a txid, a time such as "
                          "2026-03-01T08:00:30 (UTC), or \"end\"",
                          text));
}

}  // namespace varve
