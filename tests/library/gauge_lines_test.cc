#include "library/http/gauge_lines.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>

#include "varve/gauge_line.h"

namespace varve {
namespace {

TEST(GaugeLines, each_form_of_the_text_format_stays) {
  for (const std::string line : {"", "a 1", "a:b_2 -1.5e3 1700000000000", "a{} +Inf", "a NaN",
                                 "a\t{ b = \"}\" , } 1", R"(a{b="\"\\\n",c="ä"} 0)", "# any {text",
                                 "# HELP a any \"text", "# TYPE a gauge", "varve_kv_keys 3"})
    EXPECT_EQ(sound_gauges_in(line + "\n").text, line + "\n");
}

TEST(GaugeLines, a_line_loses_the_blanks_at_its_ends) {
  EXPECT_EQ(sound_gauges_in("  a 1\r\n# TYPE b gauge \n").text, "a 1\n# TYPE b gauge\n");
}

TEST(GaugeLines, a_wrong_line_spoils_no_other_line) {
  for (const std::string line : {"a",
                                 "1a 1",
                                 "a-b 1",
                                 "a one",
                                 "a 1 2 3",
                                 "a 1 2.5",
                                 "a -nan",
                                 "a nan(1)",
                                 "a 1 +5",
                                 R"(a{b="the "big" run"} 1)",
                                 R"(a{b="open} 1)",
                                 R"(a{b="\"} 1)",
                                 "a{b=c} 1",
                                 R"(a{b="1",b="2"} 1)",
                                 R"(a{b:c="1"} 1)",
                                 R"(a{__name__="b"} 1)",
                                 "a{ 1",
                                 "a{b=\"\xff\"} 1",
                                 "# TYPE a number",
                                 "# TYPE a",
                                 "# HELP",
                                 "varve_replica_ready 1",
                                 "# TYPE varve_journal_closed gauge"}) {
    const SoundGauges gauges = sound_gauges_in("before 1\n" + line + "\nafter 2");
    EXPECT_EQ(gauges.text, "before 1\nafter 2\n") << line;
    EXPECT_EQ(gauges.wrong, line);
  }
}

TEST(GaugeLines, a_label_has_no_control_character) {
  EXPECT_EQ(gauge_line("a", {{"b", "\x1b[2J\r\x7f\xc2\x9b\xe2\x80\xae"}}, 1),
            R"(a{b="\\u001b[2J\\r\\u007f\\u009b\\u202e"} 1)"
            "\n");
}

TEST(GaugeLines, gauge_line_takes_any_label_and_any_number) {
  EXPECT_EQ(gauge_line("cores", {{"job", "a \"b\"\n\\\xff"}, {"user", ""}}, 2),
            R"(cores{job="a \"b\"\n\\?",user=""} 2)"
            "\n");
  for (const double value : {0.0, -0.25, 1e300, HUGE_VAL, -HUGE_VAL, std::nan("")})
    for (int byte = 0; byte < 256; ++byte) {
      const std::string line =
          gauge_line("a", {{"b", std::string(1, static_cast<char>(byte))}}, value);
      EXPECT_EQ(sound_gauges_in(line).text, line);
    }
}

}  // namespace
}  // namespace varve
