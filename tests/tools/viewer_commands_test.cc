// `varve log` and `varve image` as a shell runs them. tests/tools/README.md names these tests.
#include <gmock/gmock.h>
#include <sys/resource.h>

#include <array>
#include <fstream>
#include <random>

#include "base/check.h"
#include "tests/library/rm/samples.h"
#include "tests/support/test_paths.h"
#include "tests/tools/journalnode/certificates.h"
#include "tests/tools/night_log.h"
#include "tools/admin/replica_printer.h"
#include "varve/embedded_node.h"
#include "varve/rm_store.h"

namespace varve {

namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class ViewerCommands : public ::testing::Test {
 protected:
  // As shell_with_notes(), without the note about the age of each image.
  std::string shell(const std::string& script) const {
    std::string said = shell_with_notes(script);
    for (std::size_t at = 0; (at = said.find(" shows the image of txid ")) != said.npos;) {
      const std::size_t begin = said.rfind("varve: note: ", at);
      said.erase(begin, said.find('\n', at) + 1 - begin);
    }
    return said;
  }
  // Returns output and problems, and then "failed" when a command has failed.
  std::string shell_with_notes(const std::string& script) const {
    std::ofstream(directory_.path("script"))
        << "varve() { timeout 60 '" << built_path("bin/varve") << "' \"$@\"; }\n"
        << script;
    const std::string command =
        "cd '" + directory_.path("") + "' && bash -eo pipefail script >out 2>&1";
    const bool failed = std::system(command.c_str()) != 0;
    return testing::read_file(directory_.path("out")) + (failed ? "failed" : "");
  }

  Options options_of(const std::string& name) const {
    shell("mkdir -p " + name);
    return {.journal = "file://" + directory_.path(name) + "/journal",
            .segment_bytes_max = 256u << 10,
            .segment_transactions_max = 10,
            .disk_reserve_bytes = 64u << 10,
            .create_if_missing = true};
  }
  // A resource manager starts in this directory, does these operations, and writes an image.
  void run_rm(const std::string& name, const rm::Transaction& operations) const {
    auto store = RmStore::open(options_of(name), {});
    CHECK(store.has_value(), store.error().text());
    for (const rm::Operation& one : operations) CHECK((*store)->submit(one).get().has_value());
    CHECK((*store)->engine().checkpoint().has_value());
  }
  // Applications 1 to 5 in the directory "rm". The last two are bob's.
  void store_five() const {
    rm::Transaction all;
    for (std::uint32_t id = 1; id <= 5; ++id) {
      rm::Application application = rm::sample_application(id);
      if (id > 3) application.user = "bob \"b\"";
      application.context.resource.memory_mib = 1024 * id;
      all.push_back(rm::StoreApplication{application});
    }
    all.push_back(rm::StoreAttempt{rm::sample_attempt(2, 1)});
    run_rm("rm", all);
  }

  void expect_same_log(const std::string& place) const {
    EXPECT_EQ(shell(fmt::format(R"(for form in json xml; do
      varve log export --secrets --$form -o log.$form '{0}'
      rm -rf copy; varve log import --epoch-above 1 log.$form copy | grep -c 'the same'
      diff -r -x reserve -x replicas -x '*.tmp' '{0}/journal' copy
    done)",
                                place)),
              "1\n1\n")
        << place;
  }
  void expect_same_image(const std::string& place) const {
    EXPECT_EQ(shell(fmt::format(R"(for form in json xml; do
      rm -rf copy
      varve image export --secrets --$form '{0}' | varve image import - copy | grep -c 'the same'
      cmp copy/* '{0}'/images/$(ls copy)
    done)",
                                place)),
              "1\n1\n")
        << place;
  }

  // An image "stars" whose section "nights" has these records, of a struct with these rules.
  void import_stars(const std::string& rules, const std::string& records,
                    const std::string& more_fields = "") const {
    std::ofstream(directory_.path("stars.capnp")) << R"(@0xc4d7e9f1a2b35871;
      using import "/varve/rules.capnp".rules;
      using import "/varve/varve.capnp".secret;
      struct Star @0xd3a5b7c9e1f24681 $rules([)" << rules
                                                  << R"(]) {
        name @0 :Text; twin @1 :Text; code @2 :Text $secret; mass @3 :Float32;
      )" << more_fields << "}";
    std::ofstream(directory_.path("records")) << records << "\n";
    ASSERT_EQ(shell("root='" + source_path("") +
                    "' capnp='" VARVE_CAPNP "'"
                    R"(
      schema=$("$capnp" compile -I"$root/include" -o- stars.capnp | od -An -v -tx1 | tr -d ' \n')
      varve image export --secrets "$root/tests/golden/1/nights" -o old
      { head -2 old | sed 's/"schema":"[^"]*"/"schema":"'$schema'"/'
        sed 's/.*/{"record":&}/' records
        tail -1 old; } | varve image import - stars >/dev/null)"),
              "");
  }

  TempDirectory directory_;
};

TEST_F(ViewerCommands, every_operation_comes_back) {
  rm::Transaction all = rm::one_of_each();
  std::swap(all.front(), all.back());  // the store is deleted first, so the image has records
  run_rm("rm", all);
  EXPECT_EQ(shell(R"(varve log stat --json rm | grep -c '"table":"operations"')"),
            fmt::format("{}\n", std::variant_size_v<rm::Operation>));
  expect_same_log("rm");
  expect_same_image("rm");
  EXPECT_EQ(shell(R"(grep -c '"bytes":"' log.json)"), "0\nfailed")
      << "the fields alone give the bytes";
  EXPECT_EQ(shell("stat -c %a log.json"), "600\n");
}

TEST_F(ViewerCommands, the_files_of_the_demo_come_back) {
  ASSERT_EQ(shell("varve demo --embedded --transactions 1500 --kills 1 --keep demo >/dev/null"),
            "");
  expect_same_log("demo");
  expect_same_image("demo");
  EXPECT_THAT(shell("varve image check demo"), HasSubstr(", 0 findings"));
}

TEST_F(ViewerCommands, old_files_come_back) {
  const std::string golden = source_path("tests/golden/1/");
  for (const char* name : {"rm", "masked"}) expect_same_log(golden + name);
  for (const char* name : {"rm", "nights"}) expect_same_image(golden + name);
}

TEST_F(ViewerCommands, numbered_transactions_come_back) {
  testing::NightLog nights;
  auto engine = *Engine::open(options_of("nights"), nights);
  const SubmissionId id{*engine->new_client(), 1};
  ASSERT_TRUE(engine->submit(id, testing::make_full_night().bytes()).get());
  ASSERT_TRUE(engine->checkpoint() && engine->close());
  expect_same_log("nights");
  expect_same_image("nights");
}

TEST_F(ViewerCommands, no_command_shows_a_secret_unasked) {
  store_five();
  for (const char* command :
       {"log export", "image export", "image delimited applications --columns tokens",
        "image distribution attempts --by token"})
    EXPECT_THAT(shell(fmt::format("varve {} rm", command)),
                ::testing::MatchesRegex("varve: [^\n]*add --secrets\nfailed"));
  const std::string secret = "616d20746f6b656e73";  // "am tokens"
  EXPECT_THAT(shell("varve image delimited attempts rm"), Not(HasSubstr(secret)));
  EXPECT_EQ(shell("varve log grep " + secret + " rm"), "varve: no transaction matches\nfailed");
  EXPECT_THAT(shell("varve log grep --secrets " + secret + " rm"), HasSubstr(secret));
}

TEST_F(ViewerCommands, a_program_starts_on_an_edited_log) {
  store_five();
  EXPECT_THAT(shell(R"(mkdir new
    varve log export --secrets --xml rm | sed '/job 3/d; s/alice/carol/' >edited
    varve log import edited new/journal)"),
              ContainsRegex("line [0-9]+: txid: expected .*--fix-txids"));
  EXPECT_THAT(shell("varve log import --fix-txids edited new/journal; varve log verify new"),
              HasSubstr("0 corrupt parts, 0 notes"));
  run_rm("new", {});
  EXPECT_EQ(shell("varve image delimited applications new --columns id,user --where 'id < 4 or "
                  "user = carol'"),
            "id\tuser\n1\tcarol\n2\tcarol\n");
  EXPECT_THAT(shell("varve log import edited new/journal"), HasSubstr("an empty directory"));
}

TEST_F(ViewerCommands, export_goes_on_behind_damage) {
  store_five();
  shell("mkdir new; LC_ALL=C sed -i 's/job 3/jab 3/' rm/journal/edits_[0i]*");
  const std::string pipe =
      "varve log export --secrets rm $more | varve log import --fix-txids - new/journal";
  EXPECT_THAT(shell(pipe), HasSubstr("not a whole export"));
  EXPECT_THAT(shell("more=--recover; " + pipe), ContainsRegex("missing or corrupt.*differs"));
  run_rm("new", {});
  EXPECT_EQ(shell("varve image delimited applications new --columns id --no-header"),
            "1\n2\n4\n5\n");
}

TEST_F(ViewerCommands, cat_prints_xml) {
  store_five();
  for (const std::string group : {"log", "image"})
    EXPECT_THAT(
        shell("varve " + group + " cat --xml rm"),
        ContainsRegex("^<.xml.*<tags><item>nightly</item>.*<tokens>&lt;hidden.*</varve>\n$"));
}

TEST_F(ViewerCommands, a_terminal_shows_the_progress) {
  store_five();
  EXPECT_THAT(
      shell("script -qec \"'" + built_path("bin/varve") + "' log verify rm\" /dev/null </dev/null"),
      HasSubstr(": verifying"));
  EXPECT_THAT(shell("varve log verify rm"), Not(HasSubstr(": verifying")));
}

TEST_F(ViewerCommands, the_output_never_overwrites_the_input) {
  EXPECT_THAT(shell("echo kept >file; varve log cat file -o ./file || cat file"),
              ContainsRegex("would overwrite.*kept"));
}

TEST_F(ViewerCommands, the_output_never_overwrites_a_file_of_a_journal) {
  store_five();
  EXPECT_EQ(shell(R"(cp -r rm before; ln -s rm/journal/slots link
    for file in link rm/journal/{slots,VERSION,edits_[0i]*} rm/images/fsimage_*; do
      if varve log stat rm -o $file 2>/dev/null; then echo $file; fi
    done
    diff -rq before rm)"),
            "");
}

TEST_F(ViewerCommands, a_command_that_fails_leaves_no_empty_output) {
  EXPECT_EQ(shell("varve report nowhere -o page.html 2>/dev/null || ls"), "out\nscript\n");
}

TEST_F(ViewerCommands, grep_chooses_by_text) {
  store_five();
  const auto jobs = [this](const std::string& words) {
    return shell("varve log grep " + words + " rm | grep -o 'job .' | xargs");
  };
  EXPECT_EQ(jobs("'job (2|4)'"), "job 2 job 4\n");
  EXPECT_EQ(jobs("-i BOB"), "job 4 job 5\n");
  EXPECT_EQ(jobs("-v bob"), "job 1 job 2 job 3\n");
  EXPECT_EQ(jobs("-F '[{' --where 'kind = storeApplication and memoryMib = 1024'"), "job 1\n");
  EXPECT_THAT(jobs("'[{'"), HasSubstr("no regular expression"));
}

TEST_F(ViewerCommands, grep_finds_what_grep_finds) {
  store_five();
  const std::string bodies = R"( | sed 's/.*"transaction"://; s/}$//')";
  for (const std::string pattern :
       {"job.*bob", "^..oper.*job 4|job [12].*alice", "(x|job +3)|o+ 5", "[|]*job 2", R"(\|*job 2)",
        R"(\<bob\>.*job|job.*\<bob\>)", R"((job) .*\1)", "zz*z|", "a{2,}|b.+}$", "5)*,|y+y+y"})
    EXPECT_EQ(shell("varve log grep --json '" + pattern + "' rm 2>err" + bodies + " || true"),
              shell("varve log cat --json rm" + bodies + " | grep -E '" + pattern + "' || true"))
        << pattern;
  EXPECT_THAT(shell("varve log grep '*a' rm"), HasSubstr("no regular expression"));
}

TEST_F(ViewerCommands, grep_matches_characters_beside_bytes_that_are_no_utf8) {
  rm::Application application = rm::sample_application(1);
  application.user = "\xff\xc3 Müller";
  run_rm("rm", {rm::StoreApplication{application}});
  const auto count = [this](const std::string& words) {
    return shell("LC_ALL=C varve log grep --json " + words + " rm 2>err | wc -l || true");
  };
  for (const char* words : {"M.ller", "-i MÜLLER", "-iF MÜLLER", "'M[[:lower:]]ller'",
                            "'M[öü]ller'", "'M[^a]ller'", R"('\<M\w{4}r\>')", "'user.*Mü+ller'"})
    EXPECT_EQ(count(words), "1\n") << words;
  for (const char* words : {"M..ller", "'M[^ü]ller'", "'M[ä]+ller'", "$'M\\xfcller'"})
    EXPECT_EQ(count(words), "0\n") << words;
}

TEST_F(ViewerCommands, each_view_of_an_image_says_on_stderr_how_far_it_is_behind) {
  store_five();
  {
    const auto store = RmStore::open(options_of("rm"), {}).value();
    ASSERT_TRUE(store->submit(rm::StoreApplication{rm::sample_application(6)}).get());
  }
  const auto number = [this](const std::string& command) {
    return std::stoull(shell(command + " | grep -o 'txid\":[0-9]*' | cut -d: -f2 | tail -n 1"));
  };
  const auto image = number("varve image stat --json rm");
  const auto end = number("varve log cat --json rm | cut -d, -f1");
  const std::string note = fmt::format(
      "shows the image of txid {}; it is {} transactions behind the log, which ends at "
      "txid {}\n",
      image, end - image, end);
  for (const std::string command : {"get applications/1700000000000/1", "cat", "check", "diff rm",
                                    "export --secrets", "delimited meta", "distribution meta"})
    EXPECT_THAT(shell_with_notes("varve image " + command + " rm >/dev/null"), HasSubstr(note));
  shell("varve backup rm saved; cp -r rm/images alone");
  for (const std::string place :
       {"rm/images", "rm/images/fsimage_*", "file://$PWD/rm/journal", "saved"})
    EXPECT_THAT(shell_with_notes("varve image cat " + place + " >/dev/null"), HasSubstr(note));
  EXPECT_THAT(shell_with_notes("varve image cat alone"), HasSubstr("no log shows how far"));
}

TEST_F(ViewerCommands, get_prints_each_record_with_the_key_in_any_chunk) {
  import_stars(R"("key name")", R"({"name":"a","mass":1}
{"name":"b","mass":2}
{"name":"c","mass":3}
{"name":"a","mass":4})");
  EXPECT_EQ(shell(R"(varve image export --secrets stars |
      awk '/"chunk"/ { chunk = $0 } /"name":"c"/ { print chunk } { print }' |
      varve image import - two >/dev/null
    varve image get nights/a two | grep -c mass)"),
            "2\n");
}

TEST_F(ViewerCommands, explain_and_replay_read_a_journal_and_its_backup_after_commands) {
  const auto node = EmbeddedNode::start({.directory = directory_.path("node"),
                                         .listen = "127.0.0.1:0",
                                         .segment_bytes_max = 256U << 10,
                                         .disk_reserve_bytes = 64U << 10});
  ASSERT_TRUE(node) << node.error().text();
  Options options = options_of("rm");
  options.journal = fmt::format("quorum://127.0.0.1:{}/rm", (*node)->port());
  options.image_directory = directory_.path("rm/images");
  const std::string& journal = options.journal;
  ASSERT_THAT(shell("varve journal format " + journal), Not(HasSubstr("failed")));
  {
    const auto store = RmStore::open(options, {}).value();
    ASSERT_TRUE(store->submit(rm::StoreApplication{rm::sample_application(3)}).get());
  }
  for (const char* command : {"fence --commit", "close --yes"}) {
    shell(fmt::format("varve journal {0} {1}; varve backup {1} saved", command, journal));
    for (const std::string& place : {journal, std::string("saved")}) {
      EXPECT_THAT(shell("varve explain application_1700000000000_3 " + place), HasSubstr("job 3"));
      EXPECT_THAT(shell("rm -rf past; varve replay --to end -o past " + place),
                  HasSubstr("the state after txid"));
    }
  }
  EXPECT_THAT(shell("varve log cat saved"), HasSubstr(R"("schema_name":"")")) << "of a command";
}

TEST_F(ViewerCommands, grep_needs_little_memory_for_a_pattern_with_many_dots) {
  std::mt19937 random(1);
  rm::Application application = rm::sample_application(1);
  for (int i = 0; i < 100'000; ++i) application.user += static_cast<char>('a' + (random() % 2));
  run_rm("rm", {rm::StoreApplication{application}});
  EXPECT_THAT(shell("varve log grep 'a.{20}error.*' rm"), HasSubstr("no transaction matches"));
  rusage children{};
  ASSERT_EQ(::getrusage(RUSAGE_CHILDREN, &children), 0);
  EXPECT_LT(children.ru_maxrss, 200 << 10) << "KiB";
}

TEST_F(ViewerCommands, grep_refuses_a_pattern_that_would_take_all_memory) {
  store_five();
  for (const std::string& pattern :
       {std::string(30'000, '('), "a" + std::string(60, '+'), std::string("((a{999}){999}){999}"),
        std::string("a{0,30000}")})
    EXPECT_THAT(shell("varve log grep '" + pattern + "' rm"),
                HasSubstr("the pattern is too large"));
  EXPECT_THAT(shell("varve log grep '[](]?[[:alpha:]]{3} +3' rm"), HasSubstr("job 3"));
  EXPECT_THAT(shell("varve log grep -F '" + std::string(30'000, '(') + "' rm"),
              HasSubstr("no transaction matches"));
}

TEST_F(ViewerCommands, get_prints_one_record) {
  store_five();
  const std::string third = shell("varve image cat --json --where 'name = \"job 3\"' rm");
  EXPECT_THAT(third, HasSubstr("job 3"));
  EXPECT_EQ(shell("varve image get --json applications/1700000000000/3 rm"), third);
  EXPECT_EQ(shell("varve image get --json application_1700000000000_0003 rm"), third);
  EXPECT_EQ(shell("varve image get --json --rule 'applications: key name' 'applications/job 3' rm"),
            third);
  EXPECT_THAT(shell("varve image get applications/3 rm"),
              HasSubstr("applications/clusterTimestamp/id\nfailed"));
  EXPECT_THAT(shell("varve image get jobs/3 rm"), HasSubstr("it has meta, applications"));
}

TEST_F(ViewerCommands, delimited_prints_chosen_columns) {
  store_five();
  EXPECT_EQ(shell("varve image delimited --columns id,user,tags,state --delimiter , applications "
                  "rm --where 'id = 5'"),
            "id,user,context.tags,state\n"
            R"(5,"bob ""b""","nightly,etl",none)"
            "\n");
  EXPECT_THAT(shell("varve image delimited applications rm --columns usr"),
              HasSubstr("no field \"usr\""));
}

TEST_F(ViewerCommands, each_type_of_number_has_its_default_and_its_sign) {
  import_stars("",
               R"({}
    {"a":false,"b":127,"c":-3,"d":-4,"e":-5,"f":0,"g":7,"h":8,"i":9,"j":-0.5,"k":2.5,"l":"x"})",
               R"(a @4 :Bool = true; b @5 :Int8 = -128; c @6 :Int16 = -300; d @7 :Int32 = -70000;
    e @8 :Int64 = -5000000000; f @9 :UInt8 = 255; g @10 :UInt16 = 65535;
    h @11 :UInt32 = 4000000000; i @12 :UInt64 = 18446744073709551615; j @13 :Float32 = 0.1;
    k @14 :Float64 = -1e300; l @15 :Letter = y; enum Letter { x @0; y @1; })");
  EXPECT_EQ(shell("varve image delimited nights stars --no-header --delimiter ,"),
            ",,0,true,-128,-300,-70000,-5000000000,255,65535,4000000000,18446744073709551615,0.1,"
            "-1e+300,y\n,,0,false,127,-3,-4,-5,0,7,8,9,-0.5,2.5,x\n");
}

TEST_F(ViewerCommands, delimited_prints_only_the_chosen_member_of_a_union) {
  import_stars("", R"({"count":7,"last":1}
                      {"words":["","b"]})",
               "union { count @4 :UInt8; words @5 :List(Text); } last @6 :UInt8;");
  EXPECT_EQ(shell("varve image delimited nights stars --delimiter ';'"),
            "name;twin;mass;count;words;last\n;;0;7;;1\n;;0;;,b;0\n");
}

TEST_F(ViewerCommands, distribution_counts_numbers_and_texts) {
  store_five();
  const std::string command = "varve image distribution applications rm ";
  EXPECT_EQ(shell(command + "--by memoryMib --step 2048 --max 4096 --human --json"),
            R"j({"value":"[0 B, 2 KiB)","from":0,"below":2048,"count":1}
{"value":"[2 KiB, 4 KiB)","from":2048,"below":4096,"count":2}
{"value":"4 KiB and more","from":4096,"count":2}
)j");
  EXPECT_THAT(shell(command + "--by user --top 1"),
              ContainsRegex("alice +3 +60.0 % .#{40}\n +.others. +2 +40.0 % .#{27}\n"));
  EXPECT_THAT(shell(command + "--by user --svg"),
              ContainsRegex(R"(alice</text><rect width="480".*bob.*<rect width="320")"));
  EXPECT_THAT(shell(command), ContainsRegex("512, 1024. +5 "));
}

TEST_F(ViewerCommands, diff_tells_added_removed_and_changed) {
  store_five();
  rm::Application changed = rm::sample_application(2);
  changed.context.tags.push_back("late");
  changed.launch_time = 13;
  run_rm("rm", {rm::RemoveApplication{rm::application_id(1)}, rm::UpdateApplication{changed},
                rm::StoreMasterKey{rm::sample_key(8)}});
  const std::string found = shell("varve image diff rm/images/fsimage_*");
  EXPECT_THAT(
      found,
      HasSubstr(
          R"(~ applications/1700000000000/2: context.tags[2]: none -> "late", launchTime: 0 -> 13)"));
  EXPECT_THAT(found, ContainsRegex("\n- [^\n]*job 1[^\n]*\ndelegation_keys:\n[+] .\"id\":8"));
  EXPECT_THAT(found, ContainsRegex("1 record only in .*, 1 record only in .*, 1 changed\nfailed"));
  EXPECT_EQ(shell("varve image diff --memory 50 rm/images/fsimage_* | sort"),
            shell("varve image diff rm/images/fsimage_* | sort"));
}

// The sides have few records in each chunk. They differ by runs of any length, and some have moved.
TEST_F(ViewerCommands, diff_get_and_check_agree_with_a_model_in_any_order) {
  for (unsigned seed = 0; seed < 6; ++seed) {
    std::mt19937 random(seed);
    std::array<std::string, 2> records;
    std::array<unsigned, 3> counts{};  // only in the first, only in the second, changed
    std::string moved;
    for (unsigned name = 1000, kind = 0; name < 1400; ++name) {
      if (random() % (1 + (seed * seed)) == 0) kind = random() % 8;
      const auto line = [name](int mass) {
        return fmt::format("{{\"name\":\"{}\",\"mass\":{}}}\n", name, mass);
      };
      if (kind != 1) records[0] += line(1);
      if (kind != 0) (kind == 3 && seed % 2 == 0 ? moved : records[1]) += line(kind == 2 ? 2 : 1);
      if (kind < 3) ++counts[kind];
    }
    records[1] = moved + records[1];
    for (const unsigned side : {0, 1}) {
      records[side].pop_back();
      import_stars(R"("key name")", records[side]);
      ASSERT_EQ(shell(fmt::format(R"(varve image export --secrets stars | awk '
          /"chunk"/ {{ chunk = $0 }} /"record"/ && NR % 7 == 0 {{ print chunk }} {{ print }}' |
        (rm -rf side{0}; varve image import - side{0} >/dev/null); rm -r stars)",
                                  side)),
                "");
    }
    for (const std::string memory : {"1MiB", "500"})
      EXPECT_THAT(
          shell("varve image diff side0 side1 --memory " + memory + " >lines"),
          ContainsRegex(fmt::format(": {} records? only in .*, {} records? only in .*, {} ch",
                                    counts[0], counts[1], counts[2])))
          << seed;
    EXPECT_THAT(shell("varve image check side1"), HasSubstr(", 0 findings"));
    EXPECT_EQ(shell(R"(varve image cat --json side1 | sed -n '1~40p' >some
      grep -o '1[0-9][0-9][0-9]' some | while read -r name; do
        varve image get --json nights/$name side1
      done | cmp - some)"),
              "");
  }
}

TEST_F(ViewerCommands, check_finds_what_digests_cannot) {
  store_five();
  EXPECT_THAT(shell("varve image check rm"), HasSubstr(", 0 findings"));
  shell(R"(varve image export --secrets rm |
    sed '/job 2/d; /job 3/p; /job 4/s/"none"/"failed"/; /job 5/c{"bytes":"00"}' |
    varve image import - bad)");
  for (const std::string memory : {"1MiB", "50"}) {
    const std::string found = shell("varve image check bad --memory " + memory);
    EXPECT_THAT(found,
                HasSubstr("dangling\tattempts/1700000000000/2/1\tapplications/1700000000000/2 is"));
    EXPECT_THAT(found, HasSubstr("duplicate\tapplications/1700000000000/3\t"));
    EXPECT_THAT(found, HasSubstr("impossible\tapplications/1700000000000/4\t"));
    EXPECT_THAT(found, HasSubstr("malformed\tapplications, record 4"));
    EXPECT_THAT(found, HasSubstr(", 4 findings\nfailed"));
  }
  for (const std::string rule :
       {"key id", "jobs: key id", "meta: key x", "meta: epoch -> attempts", "meta: often"})
    EXPECT_THAT(shell("varve image check rm --rule '" + rule + "'"),
                ::testing::MatchesRegex("varve: [^\n]*\nfailed"));
}

TEST_F(ViewerCommands, a_schema_brings_its_own_rules) {
  std::ofstream(directory_.path("stars.capnp")) << R"(@0xc4d7e9f1a2b35871;
    using import "/varve/rules.capnp".rules;
    struct Star @0xd3a5b7c9e1f24681 $rules(["key name", "twins -> nights", "never mass < 0"]) {
      mass @0 :Int8; name @1 :Text; twins @2 :List(Text);
    })";
  const std::string found = shell("root='" + source_path("") +
                                  "' capnp='" VARVE_CAPNP
                                  "'"
                                  R"(
    schema=$("$capnp" compile -I"$root/include" -o- stars.capnp | od -An -v -tx1 | tr -d ' \n')
    varve image export --secrets "$root/tests/golden/1/nights" -o old
    { head -2 old | sed 's/"schema":"[^"]*"/"schema":"'$schema'"/'
      echo '{"record":{"name":"castor","twins":["pollux","vega"]}}'
      echo '{"record":{"name":"pollux","mass":-1}}'
      tail -1 old; } | varve image import - stars >/dev/null
    varve image get nights/pollux stars
    varve image check stars 2>/dev/null)");
  EXPECT_EQ(found,
            "{\"mass\":-1,\"name\":\"pollux\"}\n"
            "impossible\tnights/pollux\tmass < 0\n"
            "dangling\tnights/castor\tnights/vega is not there\nfailed");
}

TEST_F(ViewerCommands, each_command_refuses_a_filter_with_an_unknown_name) {
  store_five();
  for (const std::string command :
       {"log cat", "log stat", "log grep job", "log follow", "log export --secrets", "log diff rm",
        "image cat", "image diff rm", "image check", "image export --secrets",
        "image get application_1700000000000_1", "image delimited applications",
        "image distribution applications", "explain meta"})
    EXPECT_THAT(
        shell("varve " + command + " rm --where 'not usr = alice'"),
        ::testing::MatchesRegex("varve: [^\n]*no field \"usr\"; the nearest name is user\nfailed"))
        << command;
}

TEST_F(ViewerCommands, a_value_that_its_field_cannot_have_is_refused) {
  store_five();
  const std::pair<std::string, std::string> cases[] = {
      {"state = FAILED", "one of none, "},
      {"state = 1", "is never"},
      {"state > failed", "no order"},
      {"kind = storeApplicaton", " storeApplication,"},
      {"txid > abc", "is a number"},
      {"memoryMib = 1k", "is a number"},
      {"finishTime > 2026-03-01", "whose unit"},
      {"time >= yesterday", "is no time"},
      {"time >= 23.11.2026", "is no time"},
      {"time >= 2026-02-30", "is no time"},
      {"time >= 2026", "is no time"},
      {"time ~ 2026-03-01", "not with ~"},
      {"storeApplication = 1", "whether it is set"},
      {"tokens", "add --secrets"},
      {"context.user = alice", "no field"},
      {"section = meta", "no field"}};
  for (const auto& [where, why] : cases)
    EXPECT_THAT(shell("varve log cat rm --where '" + where + "'"),
                ::testing::AllOf(HasSubstr(why), ::testing::EndsWith("failed")))
        << where;
  EXPECT_THAT(shell("varve image cat rm --where 'section = aplications'"), HasSubstr("is never"));
  EXPECT_THAT(shell("varve image delimited meta rm --where user"), HasSubstr("no field"));
  EXPECT_EQ(shell("varve log cat --json --secrets rm --where \"tokens and user = 'alice' and "
                  "state ~ no and kind = storeApplication and time > 2020-01-01\" | wc -l"),
            "3\n");
}

TEST_F(ViewerCommands, a_filter_may_fit_only_one_of_several_schemas) {
  store_five();
  testing::NightLog nights;
  const auto engine = *Engine::open(options_of("nights"), nights);
  ASSERT_TRUE(engine->submit(testing::make_full_night().bytes()).get() && engine->close());
  EXPECT_EQ(shell("varve log cat --json rm nights --where 'azimuth < 0 or user = alice' | wc -l"),
            "4\n");
}

TEST_F(ViewerCommands, a_rule_with_an_unknown_name_is_no_clean_result) {
  import_stars(R"("key name", "never mas < 0", "never mass = 0.1")",
               R"({"name":"vega","mass":0.1})");
  EXPECT_THAT(
      shell("varve image check stars"),
      ContainsRegex(
          "no field \"mas\".*impossible\tnights/vega.*1 rule could not be checked\nfailed"));
  EXPECT_THAT(shell("varve image check stars --rule 'nights: never code ~ a'"),
              HasSubstr("add --secrets"));
  EXPECT_EQ(shell("varve image get nights/vega stars"), "{\"name\":\"vega\",\"mass\":0.1}\n");
}

TEST_F(ViewerCommands, rules_on_secret_fields_are_checked_and_show_no_secret) {
  import_stars(R"("key code", "twin -> nights", "never code = open")",
               R"({"code":"sesame"}
                  {"code":"sesame","twin":"simsim"}
                  {"code":"open"})");
  EXPECT_EQ(shell("varve image check stars 2>/dev/null"),
            "impossible\tnights/<hidden>\tcode = open\n"
            "duplicate\tnights/<hidden>\tan earlier record has the same key\n"
            "dangling\tnights/<hidden>\tnights/<hidden> is not there\nfailed");
  EXPECT_THAT(shell("varve image check stars --json"), Not(ContainsRegex("sesame")));
  EXPECT_EQ(shell("varve image diff stars stars"), "the same records are in both\n");
  EXPECT_THAT(shell("varve image get nights/sesame stars"), HasSubstr("add --secrets"));
}

TEST_F(ViewerCommands, a_zero_byte_in_a_key_does_not_part_it) {
  import_stars(R"("key name twin")", R"({"name":"a\u0000","twin":"b"}
                                        {"name":"a","twin":"\u0000b"})");
  EXPECT_THAT(shell("varve image check stars"), HasSubstr(" 0 findings"));
}

TEST_F(ViewerCommands, a_question_by_time_copes_with_a_clock_that_went_back) {
  store_five();
  const auto replay = [this](const std::string& log) {
    return shell("varve replay --to 2100-01-01 -o past_" + log + " " + log);
  };
  EXPECT_THAT(replay("rm"), Not(HasSubstr("clock")));
  shell(R"(varve log export --secrets rm -o log
    line=$(grep -n -m1 'job 3' log | cut -d: -f1)
    sed $((line - 1))'s/"wall_us":[0-9]*/"wall_us":5000000000000000/' log | varve log import - stepped)");
  EXPECT_THAT(replay("stepped"), ContainsRegex("clock went back.*name a txid"));
  EXPECT_EQ(shell("ls past_stepped"), shell("ls past_rm"));
  const std::string count = " stepped 2>/dev/null | grep -c 'job [0-9]' || true";
  EXPECT_EQ(shell("varve log cat --to 2100-01-01" + count), shell("varve log cat" + count));
  EXPECT_EQ(shell("varve log cat --from 2100-01-01" + count), "0\n");
}

TEST_F(ViewerCommands, an_imported_journal_repeats_no_epoch) {
  store_five();
  shell("mkdir new; varve log export --secrets rm | varve log import - new/journal");
  EXPECT_THAT(shell("varve log stat new/journal"), ContainsRegex("promised epoch:? +[0-9]{13}"));
}

TEST_F(ViewerCommands, a_text_is_no_formula_in_a_table) {
  import_stars("", R"j({"name":"=1+1","twin":" @SUM(1)","mass":-1}
                       {"name":"-5","twin":"+a\u001b"})j");
  const std::string command = "varve image delimited nights stars --no-header --delimiter ,";
  EXPECT_EQ(shell(command), "'=1+1,' @SUM(1),-1\n-5,'+a\\u001b,0\n");
  EXPECT_EQ(shell(command + " --raw"), "=1+1, @SUM(1),-1\n-5,+a\x1b,0\n");
}

TEST_F(ViewerCommands, a_text_is_no_formula_for_a_spreadsheet_that_splits_elsewhere) {
  import_stars("", R"j({"name":"a;=1+1","twin":"b, @SUM(1)|+c"}
                       {"name":"a;-1;b-c","twin":"a\n=1;\"=2"})j");
  EXPECT_EQ(shell("varve image delimited nights stars --no-header"),
            "a;'=1+1\tb,' @SUM(1)|'+c\t0\na;-1;b-c\t\"a\n'=1;'\"\"=2\"\t0\n");
}

TEST_F(ViewerCommands, no_command_prints_a_users_control_characters) {
  store_five();
  shell(R"(odd='\\u001b\\u009b\\u202e\\nforged'
    varve log export --secrets rm | sed "s/alice/$odd/; s/\"host\":\"/&$odd/" | varve log import - log
    varve image export --secrets rm | sed "s/alice/$odd/; s/\"schema_name\":\"/&$odd/" | varve image import - image)");
  for (const std::string command :
       {"log cat log", "log cat --xml log", "log stat log", "log diff rm log",
        "explain application_1700000000000_1 log", "image cat image", "image stat image",
        "image diff rm image", "image distribution applications --by user image",
        "image check image --rule 'applications: key user'",
        "image check image --rule 'applications: user user -> applications'"}) {
    const std::string out = shell("varve " + command);
    if (command.find("xml") == std::string::npos) {
      EXPECT_THAT(out, HasSubstr("forged")) << command;
    }
    for (const char* raw : {"\x1b", "\xc2\x9b", "\xe2\x80\xae", "\nforged"})
      EXPECT_THAT(out, Not(HasSubstr(raw))) << command;
  }
}

TEST(ReplicaPrinter, prints_no_control_characters_of_a_replica) {
  ReplicaFindings findings;
  wire::ReplicaInfo& info = findings.replicas.emplace_back().info;
  info.name = info.address = info.version = info.problem = "a\x1b\nforged";
  info.role = wire::ReplicaRole::kActive;
  findings.gone.push_back(info);
  StringSink out;
  print_replicas(out, findings);
  EXPECT_THAT(out.text(), HasSubstr("a\\u001b\\nforged"));
  EXPECT_THAT(out.text(), Not(ContainsRegex("\x1b|\nforged")));
}

TEST_F(ViewerCommands, a_quorum_with_tls_and_its_fetched_copy_are_places) {
  const testing::Certificates certificates;
  certificates.make("node", "localhost", "ca");
  certificates.make("j1", "j1", "ca", 1);  // the commands say nothing of its near end
  const auto node = EmbeddedNode::start({.directory = directory_.path("node"),
                                         .listen = "127.0.0.1:0",
                                         .tls = certificates.files("node"),
                                         .writers = {"rm1"},
                                         .readers = {"j1"},
                                         .admins = {"rm1"},
                                         .segment_bytes_max = 64u << 10,
                                         .disk_reserve_bytes = 64u << 10});
  ASSERT_TRUE(node) << node.error().text();
  const std::string address = fmt::format("quorum://localhost:{}/rm", (*node)->port());
  const auto as = [&](const std::string& name) {
    const TlsFiles tls = certificates.files(name);
    return fmt::format("quorum='{} --tls-certificate {} --tls-key {} --tls-authorities {}'\n",
                       address, tls.certificate, tls.key, tls.authorities);
  };
  ASSERT_THAT(shell(as("rm1") + "varve journal format $quorum"), Not(HasSubstr("failed")));
  Options options = options_of("writer");
  options.journal = address;
  options.image_directory = directory_.path("writer/images");
  options.tls = certificates.files("rm1");
  testing::NightLog nights;
  const auto engine = Engine::open(options, nights);
  ASSERT_TRUE(engine) << engine.error().text();
  EXPECT_EQ(shell(as("j1") + R"(varve log follow $quorum --from 1 --to 2 >followed
    varve journal fetch $quorum fetched >/dev/null
    varve log cat fetched | cmp - followed
    varve log export --secrets $quorum | varve log import - imported >/dev/null
    varve log diff imported $quorum)"),
            "the same up to txid 2\n");
  EXPECT_THAT(shell("varve log cat " + address), HasSubstr("no node of"));
  EXPECT_THAT(shell(as("rm1") + "varve journal add ${quorum/localhost/LocalHost} LOCALHOST.:" +
                    std::to_string((*node)->port())),
              HasSubstr("is a member already"));
}

TEST_F(ViewerCommands, a_shared_directory_is_a_place) {
  Options options = options_of("both");
  options.image_directory = directory_.path("both/images");
  options.journal.replace(0, options.journal.find(':'), "shared");
  for (int reign = 0; reign < 2; ++reign) {
    testing::NightLog nights;
    const auto engine = Engine::open(options, nights);
    ASSERT_TRUE(engine) << engine.error().text();
    ASSERT_TRUE((*engine)->submit(testing::make_long_night().bytes()).get());
    ASSERT_TRUE((*engine)->checkpoint());
  }
  EXPECT_EQ(shell("place=" + options.journal + R"(
    varve log export --secrets $place | varve log import - imported >/dev/null
    cmp <(varve log cat $place) <(varve log cat imported)
    varve log verify $place | grep -c ' 0 corrupt'
    varve image cat $place | grep -c ffff)"),
            "1\n2\n");
}

TEST_F(ViewerCommands, the_tests_that_the_document_names_exist) {
  EXPECT_EQ(shell("cd '" + source_path("") +
                  "'"
                  R"sh(
    names=$(sed -n '/^## For users of HDFS/,$p' tests/tools/README.md |
      cut -sd'|' -f4 | grep -oE '\w+_\w+')
    for name in $names; do grep -rqF " $name)" tests || echo $name; done)sh"),
            "");
}

}  // namespace

}  // namespace varve
