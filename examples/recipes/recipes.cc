// The code of docs/programming/recipes.md and docs/programming/maps.md.
//
//   recipes                  checks all results, on a journal in memory
//   recipes CONFIGURATION    serves the catalog of the recipes
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <future>
#include <iostream>
#include <source_location>
#include <string>
#include <utility>

#include "recipes.capnp.h"
#include "varve/calls.h"
#include "varve/gauge_line.h"
#include "varve/named_client.h"
#include "varve/record_index.h"
#include "varve/record_value.h"
#include "varve/service.h"
#include "varve/state_check.h"
#include "varve/timers.h"
#include "varve/transient.h"
#include "varve/watch.h"

namespace {

using namespace std::chrono_literals;

// The codes of replies.
constexpr std::uint64_t kOk = 0;
constexpr std::uint64_t kDenied = 1;
constexpr std::uint64_t kMissing = 2;
constexpr std::uint64_t kExists = 3;
constexpr std::uint64_t kTryLater = 4;

constexpr const char* kAdmin = "admin.users";  // the name in a certificate

auto owner_and_name(File::Reader file) {
  return std::pair(file.getOwner(), file.getName());
}

// --- The recipes ---

class Catalog : public varve::RecordState<Edit, Question, Page> {
 public:
  static constexpr std::size_t kPageSize = 100;
  static constexpr std::size_t kSliceSize = 1000;

  varve::RecordMap<File, &owner_and_name> files{*this, "files"};
  varve::RecordValue<Totals> totals{*this, "totals"};
  varve::Timers removals{*this, "removals", [this](auto& owner) { remove_slice(owner); }};

  varve::Reply apply(varve::TxId /*txid*/, Edit::Reader edit) override {
    const auto owner = edit.getFile().getOwner();
    const std::string user = submitter_of(*this);
    if (user.empty() || (user != varve::string_of(owner) && user != kAdmin))
      return {kDenied, "permission denied"};
    if (removals.contains(owner)) return {kTryLater, "the owner's files are being removed"};
    return carry_out(edit.getAction(), edit.getFile());
  }

  varve::Reply query(const varve::StateView& view, Question::Reader question) const override {
    const std::string& caller = varve::caller_of_query();
    const bool is_owner = !caller.empty() && varve::string_of(question.getFilesOf()) == caller;
    if (!is_owner && caller != kAdmin) return {kDenied, "permission denied"};
    return files_of(view, question.getFilesOf());
  }

  std::string gauges(const varve::StateView& view) const {
    const auto bytes = static_cast<double>(totals.in(view).getBytes());
    return "# TYPE catalog_bytes gauge\n" + varve::gauge_line("catalog_bytes", {}, bytes);
  }

 private:
  varve::Reply carry_out(Action action, File::Reader file) {
    if (action == Action::CREATE) return create(file);
    if (action == Action::REMOVE_ALL) return begin_removal(file.getOwner());
    const auto found = files.find({file.getOwner(), file.getName()});
    if (!found) return {kMissing, "no such file"};
    remove(*found);
    return {};
  }

  varve::Reply create(File::Reader file) {
    if (files.contains({file.getOwner(), file.getName()})) return {kExists, "it exists"};
    files.put(file);
    totals.change([&](Totals::Builder sum) { sum.setBytes(sum.getBytes() + file.getSize()); });
    return {};
  }

  void remove(File::Reader file) {
    files.erase({file.getOwner(), file.getName()});
    totals.change([&](Totals::Builder sum) { sum.setBytes(sum.getBytes() - file.getSize()); });
  }

  varve::Reply begin_removal(capnp::Text::Reader owner) {
    removals.set_at(owner, transaction_time(*this));
    return {};
  }

  void remove_slice(const std::string& owner) {
    const auto slice = files.equal_to(owner).first(kSliceSize);
    for (const File::Reader file : slice) remove(file);
    if (slice.has_more()) removals.set_at(owner, transaction_time(*this));
  }

  varve::Reply files_of(const varve::StateView& view, capnp::Text::Reader owner) const {
    const bool is_removed = removals.in(view).contains(owner);
    const auto found = files.in(view).equal_to(owner).first(is_removed ? 0 : kPageSize);
    return {kOk, varve::make_message<Page>([&](Page::Builder page) {
              varve::copy_to_list(found, page, &Page::Builder::initFiles);
            })};
  }
};

varve::Result<void> serve(const std::string& file) {
  Catalog state;
  auto options = varve::ServiceOptions::read(file);
  if (!options) return varve::fail(options.error());
  options->gauges = [&state](const varve::StateView& view) { return state.gauges(view); };
  return varve::Service::run_as_main(*std::move(options), state);
}

// --- The checks of the recipes ---

void check(bool holds, std::source_location at = std::source_location::current()) {
  if (holds) return;
  std::cerr << at.file_name() << ":" << at.line() << ": the check failed\n";
  std::quick_exit(EXIT_FAILURE);
}

template <typename T>
void must(const varve::Result<T>& result,
          std::source_location at = std::source_location::current()) {
  if (!result) std::cerr << result.error().text() << "\n";
  check(result.has_value(), at);
}

varve::MessageBytes edit_of(Action action, const char* owner, const std::string& name = "",
                            std::uint64_t size = 0) {
  return varve::make_message<Edit>([&](Edit::Builder edit) {
    edit.setAction(action);
    edit.initFile().setOwner(owner);
    edit.getFile().setName(varve::reader_of(name));
    edit.getFile().setSize(size);
  });
}

std::uint64_t submit_as(varve::Replica& replica, const char* user,
                        const varve::MessageBytes& edit) {
  return varve::open_client_named(replica, user).value()->submit(edit).value().reply.code;
}

varve::Answer ask_as(varve::Replica& replica, const char* caller, varve::Bytes question) {
  return varve::open_client_named(replica, caller).value()->query(question).value();
}

void only_the_owner_and_the_admin_read(varve::Replica& replica) {
  check(submit_as(replica, "ann", edit_of(Action::CREATE, "ann", "notes", 120)) == kOk);
  const auto files = varve::make_message<Question>([](auto ask) { ask.setFilesOf("ann"); });
  for (const char* caller : {"ann", kAdmin}) {
    const auto page = varve::answer_as<Page>(ask_as(replica, caller, files)).value();
    check(page.root().getFiles().size() == 1 && page.root().getFiles()[0].getName() == "notes");
  }
  // A caller without a name gets nothing, not even the files of an owner without a name.
  const auto unowned = varve::make_message<Question>([](auto ask) { ask.setFilesOf(""); });
  for (const varve::MessageBytes* question : {&files, &unowned}) {
    const auto own = varve::wait_for_change(replica, *question, varve::Answer{}, 30s);
    check(own.value().value().reply.code == kDenied);
  }
}

void bob_gets_nothing_of_ann(varve::Replica& replica) {
  const auto bob = varve::open_client_named(replica, "bob").value();
  const auto files = varve::make_message<Question>([](auto ask) { ask.setFilesOf("ann"); });
  check(bob->query(files).value().reply.code == kDenied);
  const auto watched = varve::wait_for_change(*bob, files, varve::Answer{}, 30s);
  check(watched.value().value().reply.code == kDenied);
  check(bob->submit(edit_of(Action::REMOVE, "ann", "notes")).value().reply.code == kDenied);
}

std::string gauges_of(varve::Replica& replica, const Catalog& state) {
  return state.gauges(*replica.view(varve::Latest{1min}).value().state());
}

void the_gauge_sums_the_sizes(varve::Replica& replica, const Catalog& state) {
  const auto bob = varve::open_client_named(replica, "bob").value();
  for (int i = 0; i < 2500; ++i)
    must(bob->submit(edit_of(Action::CREATE, "bob", std::to_string(i), 2)));
  check(submit_as(replica, kAdmin, edit_of(Action::REMOVE, "ann", "notes")) == kOk);
  check(submit_as(replica, "ann", edit_of(Action::CREATE, "ann", "notes", 120)) == kOk);
  check(gauges_of(replica, state) == "# TYPE catalog_bytes gauge\ncatalog_bytes 5120\n");
}

void a_removal_takes_three_slices(varve::Replica& replica, const Catalog& state) {
  const auto admin = varve::open_client_named(replica, kAdmin).value();
  std::promise<std::uint64_t> created;
  replica.inspect([&] {  // no slice gets between these two
    admin->submit(edit_of(Action::REMOVE_ALL, "bob"), [](const auto& done) { must(done); });
    admin->submit(edit_of(Action::CREATE, "bob", "new"),
                  [&](const auto& done) { created.set_value(done.value().reply.code); });
  });
  check(created.get_future().get() == kTryLater);
  const auto files = varve::make_message<Question>([](auto ask) { ask.setFilesOf("bob"); });
  check(varve::answer_as<Page>(ask_as(replica, "bob", files))->root().getFiles().size() == 0);

  while (replica.status().timers.count > 0) must(replica.advance_test_clock(1s));
  check(replica.status().timers.expired == 3);
  check(gauges_of(replica, state).ends_with(" 120\n"));
}

void check_the_recipes() {
  Catalog state;
  const auto replica = varve::Replica::start({.journal = "memory:recipes"}, {}, state).value();
  must(replica->lead());
  only_the_owner_and_the_admin_read(*replica);
  bob_gets_nothing_of_ann(*replica);
  the_gauge_sums_the_sizes(*replica, state);
  a_removal_takes_three_slices(*replica, state);
}

// --- The page on maps ---

// "a b c"
std::string names(const auto& range) {
  std::string text;
  for (const File::Reader file : range)
    text.append(text.empty() ? "" : " ") += varve::string_of(file.getName());
  return text;
}

// Each transaction runs each example of the page. The first transaction ends with a rollback.
struct Tour : varve::RecordState<Edit> {
  varve::RecordMap<File, &owner_and_name> files{*this, "files"};
  varve::RecordIndex<decltype(files), &File::Reader::getSize> by_size{files};
  varve::Transient<const std::uint64_t> size_max{*this, 100U};
  using Key = decltype(files)::Key;

  void reset() override { add("admin", "readme", 0); }

  varve::Reply apply(varve::TxId txid, Edit::Reader /*edit*/) override {
    check(names(files) == "readme");
    for (const auto example : {&Tour::basics, &Tour::ranges, &Tour::indexes, &Tour::readers,
                               &Tour::moves, &Tour::lists, &Tour::loops}) {
      files.clear();
      add("ann", "a", 30);
      add("ann", "b", 10);
      add("ann", "c", 20);
      add("bob", "d", 10);
      (this->*example)();
    }
    add("ann", "z", 999);
    if (txid.value == 1) remove_all_or_none();
    return {};
  }

  void remove_all_or_none() {
    for (const File::Reader file : files.equal_to("ann")) {
      if (file.getSize() > *size_max) throw varve::Rollback({.code = kDenied});
      files.erase({file.getOwner(), file.getName()});
    }
  }

  void add(const char* owner, const char* name, std::uint64_t size) {
    files.put({}, [&](File::Builder file) {
      file.setOwner(owner);
      file.setName(name);
      file.setSize(size);
    });
  }

  void basics() {
    files.put({}, [](File::Builder file) {
      file.setOwner("bob");
      file.setName("notes");
    });
    files.change({"bob", "notes"}, [](File::Builder file) { file.setSize(120); });
    check(files.find({"bob", "notes"})->getSize() == 120);
    files.erase({"bob", "notes"});
    check(!files.contains({"bob", "notes"}));
  }

  void ranges() {
    check(names(files.all()) == "a b c d");
    check(names(files.equal_to("ann")) == "a b c");
    check(names(files.starting_with("b")) == "d");  // the owners that begin with b
    check(names(files.from({"ann", "c"})) == "c d");

    const auto page = files.equal_to("ann").first(2);
    check(names(page) == "a b" && page.has_more());
    check(names(files.equal_to("ann").after({"ann", "b"}).first(2)) == "c");

    check(names(files.equal_to("ann").reversed().first(2)) == "c b");
    check(names(files.equal_to("ann").reversed().after({"ann", "b"})) == "a");

    const auto is_small = [](File::Reader file) { return file.getSize() < 25; };
    check(std::ranges::count_if(files.equal_to("ann"), is_small) == 2);
    const auto two = varve::make_message<Page>([&](Page::Builder answer) {
      varve::copy_to_list(files.all().first(2), answer, &Page::Builder::initFiles);
    });
    check(two.root<Page>().getFiles()[1].getName() == "b");
  }

  void indexes() {
    check(names(by_size.all()) == "b d c a");
    check(names(by_size.equal_to(10U)) == "b d");
    check(names(by_size.all().reversed().first(1)) == "a");  // the largest file
    check(names(by_size.from(15U).first(1)) == "c");         // the smallest of at least 15
    check(names(by_size.all().after({10, {"ann", "b"}})) == "d c a");
  }

  void readers() {
    const File::Reader before = files.find({"ann", "a"}).value();
    files.change({"ann", "a"}, [](File::Builder file) { file.setSize(99); });
    check(before.getSize() == 30);
    check(files.find({"ann", "a"})->getSize() == 99);
  }

  bool rename(const Key& from, const std::string& name) {
    if (files.contains({from.first, name})) return false;
    return files.change(from, [&](File::Builder file) { file.setName(varve::reader_of(name)); });
  }

  void moves() {
    files.erase({"ann", "c"});
    files.change({"ann", "b"}, [](File::Builder file) { file.setName("c"); });
    check(names(files.equal_to("ann")) == "a c");
    check(files.find({"ann", "c"})->getSize() == 10);  // the former b

    check(!rename({"ann", "a"}, "c") && rename({"ann", "a"}, "z"));
    files.put(files.find({"ann", "z"}).value(), [](File::Builder copy) { copy.setName("y"); });
    check(names(files.equal_to("ann")) == "c y z");
  }

  void append_block(const Key& key, std::uint64_t block) {
    files.change(key, [&](File::Builder file) {
      const auto detached = file.disownBlocks();
      const auto old = detached.getReader();
      auto blocks = file.initBlocks(old.size() + 1);
      for (unsigned i = 0; i < old.size(); ++i) blocks.set(i, old[i]);
      blocks.set(old.size(), block);
    });
  }

  void lists() {
    append_block({"ann", "a"}, 7);
    append_block({"ann", "a"}, 8);
    const auto blocks = files.find({"ann", "a"})->getBlocks();
    check(blocks.size() == 2 && blocks[0] == 7 && blocks[1] == 8);
  }

  void loops() {
    for (const File::Reader file : by_size)
      files.put(file, [&](File::Builder larger) { larger.setSize(file.getSize() * 2); });
    check(names(by_size.equal_to(20U)) == "b d");

    const auto page = files.equal_to("ann").first(2);
    for (const File::Reader file : page) files.erase({file.getOwner(), file.getName()});
    check(page.has_more() && names(files) == "c d");
  }
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc == 2) {
    const auto ended = serve(argv[1]);
    if (!ended) std::cerr << ended.error().text() << "\n";
    return ended ? EXIT_SUCCESS : EXIT_FAILURE;
  }
  check_the_recipes();
  const auto edit = varve::make_message<Edit>([](auto) {});
  must(varve::check_state_machine<Tour>({edit, edit}));
  std::cout << "all checks passed\n";
}
