#include "base/text/wall_time.h"

#include <fmt/format.h>

#include <chrono>

namespace varve {

namespace {

// Takes the parts of a time from the front of a text. After a wrong part good() stays false.
class TimeText {
 public:
  explicit TimeText(std::string_view text) : rest_(text) {}

  bool good() const { return good_ && rest_.empty(); }
  bool take(std::string_view sign) {
    if (!rest_.starts_with(sign)) return false;
    rest_.remove_prefix(sign.size());
    return true;
  }
  std::chrono::sys_days date() {
    const std::chrono::year year(number(4, 4, 9999));
    good_ &= take("-");
    const int month = number(1, 2, 12);
    good_ &= take("-");
    const std::chrono::year_month_day day = year / month / number(1, 2, 31);
    good_ &= day.ok();
    return good_ ? std::chrono::sys_days(day) : std::chrono::sys_days();
  }
  std::chrono::microseconds time_of_day() {
    std::chrono::microseconds time = std::chrono::hours(number(1, 2, 23));
    good_ &= take(":");
    time += std::chrono::minutes(number(2, 2, 59));
    if (!take(":")) return time;
    time += std::chrono::seconds(number(2, 2, 59));
    if (!take(".") && !take(",")) return time;
    good_ &= at_digit();
    for (int unit = 100'000; at_digit(); unit /= 10)
      time += std::chrono::microseconds(unit * number(1, 1, 9));
    return time;
  }
  std::chrono::minutes zone() {
    take(" ");
    if (take("+")) return offset();
    if (take("-")) return -offset();
    if (!take("Z") && !take("z")) take("UTC");
    return {};
  }

 private:
  bool at_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }
  int number(int digits_min, int digits_max, int most) {
    int value = 0;
    int digits = 0;
    for (; digits < digits_max && at_digit(); ++digits, rest_.remove_prefix(1))
      value = 10 * value + (rest_[0] - '0');
    good_ &= digits >= digits_min && value <= most;
    return value;
  }
  std::chrono::minutes offset() {
    const std::chrono::hours hours(number(2, 2, 23));
    return hours + std::chrono::minutes(take(":") || at_digit() ? number(2, 2, 59) : 0);
  }

  std::string_view rest_;
  bool good_ = true;
};

}  // namespace

std::optional<std::int64_t> parse_wall_time(std::string_view text) {
  TimeText rest(text);
  std::chrono::microseconds time = rest.date().time_since_epoch();
  if (rest.take("T") || rest.take("t") || rest.take(" ")) {
    time += rest.time_of_day();
    time -= rest.zone();
  } else {
    rest.take("Z");
  }
  if (!rest.good()) return std::nullopt;
  return time.count();
}

std::string to_utc(std::uint64_t wall_us) {
  using namespace std::chrono;
  const sys_time<microseconds> time{microseconds(wall_us % (1ull << 62))};
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

}  // namespace varve
