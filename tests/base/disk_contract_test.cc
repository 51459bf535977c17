// The contract of base/disk.h, on the simulated disk and on a real one. What the real disk refuses,
// the simulated one must refuse in the same way, or a test passes where the product fails.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <memory>
#include <optional>
#include <stdexcept>

#include "base/real/real_seams.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// The parameter is "simulated" or "real".
class DiskContract : public testing::TestWithParam<std::string> {
 protected:
  DiskContract() {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    if (GetParam() == "real")
      real_ = std::make_unique<RealSeams>();
    else
      world_ = std::make_unique<SimWorld>();
    directory_ = must(disk().create_directory(path()));
  }
  ~DiskContract() noexcept override {}  // kj::Own may throw

  Disk& disk() { return real_ ? real_->seams().disk : world_->seams().disk; }
  std::string path(const std::string& name = "") const {
    return (real_ ? temp_.path("d") : "/d") + (name.empty() ? "" : "/" + name);
  }

  template <typename T>
  Result<T> wait(kj::Promise<Result<T>> promise) {
    return real_ ? real_->mailbox().run_until(kj::mv(promise)) : world_->wait(kj::mv(promise));
  }
  template <typename T>
  T must(kj::Promise<Result<T>> promise) {
    Result<T> result = wait(kj::mv(promise));
    if (!result) throw std::runtime_error(result.error().text());
    if constexpr (!std::is_void_v<T>) return kj::mv(*result);
  }
  // nullopt: it succeeded.
  template <typename T>
  std::optional<ErrorCode> refusal(kj::Promise<Result<T>> promise) {
    const Result<T> result = wait(kj::mv(promise));
    return result ? std::nullopt : std::optional(result.error().code());
  }

  // For the process of a death test, which runs no destructor.
  template <typename Call>
  void end_with(const Call& call) {
    std::filesystem::remove_all(temp_.path());
    refusal(call());
  }

  kj::Own<File> create(const std::string& name, const std::string& text = "") {
    kj::Own<File> file = must(directory_->create(name));
    must(file->write(0, {as_bytes(text)}));
    return file;
  }
  std::string text_of(File& file) {
    std::string text(must(file.size()), '?');
    EXPECT_EQ(must(file.read(0, std::as_writable_bytes(std::span(text)))), text.size());
    return text;
  }
  std::string text_of(const std::string& name) {
    return text_of(*must(directory_->open(name, {})));
  }
  std::vector<std::string> names() { return must(directory_->list()); }

  TempDirectory temp_;
  std::unique_ptr<RealSeams> real_;
  std::unique_ptr<SimWorld> world_;
  kj::Own<Directory> directory_;
};
INSTANTIATE_TEST_SUITE_P(On, DiskContract, testing::Values("simulated", "real"),
                         [](const auto& disk) { return disk.param; });

TEST_P(DiskContract, reads_what_was_written_and_zeros_in_a_hole) {
  auto file = create("f");
  must(file->write(3, {as_bytes("abc"), {}, as_bytes("def")}));
  EXPECT_EQ(text_of("f"), std::string("\0\0\0abcdef", 9));
  std::array<std::byte, 20> out{};
  EXPECT_EQ(must(file->read(2, out)), 7U);
  EXPECT_EQ(must(file->read(9, out)), 0U);
  EXPECT_EQ(must(file->read(1000, out)), 0U);
}

TEST_P(DiskContract, does_not_grow_a_file_by_a_write_of_nothing) {
  auto file = create("f", "abc");
  must(file->write(100, {}));
  must(file->write_durably(100, {Bytes()}));
  must(file->preallocate(0));
  EXPECT_EQ(text_of("f"), "abc");
}

TEST_P(DiskContract, truncates_and_preallocates) {
  auto file = create("f", "abcdef");
  must(file->truncate(3));
  must(file->preallocate(5));
  must(file->preallocate(4));
  EXPECT_EQ(text_of("f"), std::string("abc\0\0", 5));
  must(file->truncate(6));
  EXPECT_EQ(text_of("f"), std::string("abc\0\0\0", 6));
}

TEST_P(DiskContract, refuses_an_offset_that_no_file_can_have) {
  constexpr std::uint64_t kBeyond = std::uint64_t{1} << 63;
  auto file = create("f", "abc");
  std::array<std::byte, 8> out{};
  EXPECT_EQ(refusal(file->read(kBeyond, out)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(file->read(kBeyond - 1, out)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(file->write(kBeyond, {out})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(file->truncate(kBeyond)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(file->preallocate(kBeyond)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(text_of("f"), "abc");
}

TEST_P(DiskContract, lists_files_and_directories_in_order) {
  create("c");
  create(".a");
  must(disk().create_directory(path("b")));
  must(must(disk().create_directory(path("b/")))->create("inner"));
  EXPECT_THAT(names(), ElementsAre(".a", "b", "c"));
  EXPECT_GT(must(directory_->free_bytes()), 0U);
}

TEST_P(DiskContract, renames_replaces_and_removes) {
  create("a", "A");
  create("b", "B");
  EXPECT_EQ(refusal(directory_->rename_to_new("a", "b")), ErrorCode::kExists);
  EXPECT_EQ(refusal(directory_->rename_to_new("a", "a")), ErrorCode::kExists);
  must(directory_->rename("a", "a"));
  must(directory_->rename("a", "b"));
  must(directory_->rename_to_new("b", "c"));
  must(directory_->sync());
  EXPECT_THAT(names(), ElementsAre("c"));
  EXPECT_EQ(text_of("c"), "A");
  must(directory_->remove("c"));
  EXPECT_THAT(names(), ElementsAre());
}

TEST_P(DiskContract, keeps_a_removed_file_for_its_open_handles) {
  auto file = create("f", "abc");
  must(directory_->remove("f"));
  create("f", "new");
  must(file->write_durably(3, {as_bytes("d")}));
  EXPECT_EQ(text_of(*file), "abcd");
}

TEST_P(DiskContract, makes_nothing_durable_in_a_file_that_another_handle_has_removed) {
  auto file = create("f", "abc");
  must(must(disk().open_directory(path()))->remove("f"));
  EXPECT_NE(refusal(file->sync()), std::nullopt);
  EXPECT_NE(refusal(file->write_durably(0, {as_bytes("d")})), std::nullopt);
}

TEST_P(DiskContract, refuses_names_that_are_missing_or_taken) {
  create("f");
  EXPECT_EQ(refusal(directory_->create("f")), ErrorCode::kExists);
  EXPECT_THAT(wait(directory_->open("g", {})).error().text(), HasSubstr(path("g")));
  EXPECT_EQ(refusal(directory_->open("g", {.write = true})), ErrorCode::kNotFound);
  EXPECT_EQ(refusal(directory_->rename("g", "h")), ErrorCode::kNotFound);
  EXPECT_EQ(refusal(directory_->rename_to_new("g", "f")), ErrorCode::kNotFound);
  EXPECT_EQ(refusal(directory_->remove("g")), ErrorCode::kNotFound);
}

TEST_P(DiskContract, takes_no_file_for_a_directory) {
  create("f");
  for (const std::string& wrong : {path("f"), path("f/g"), path("g/h"), std::string()}) {
    EXPECT_EQ(refusal(disk().open_directory(wrong)), ErrorCode::kNotFound) << wrong;
    EXPECT_EQ(refusal(disk().create_directory(wrong)), ErrorCode::kNotFound) << wrong;
  }
}

TEST_P(DiskContract, takes_no_directory_for_a_file) {
  create("f");
  must(disk().create_directory(path("sub")));
  EXPECT_EQ(refusal(directory_->open("sub", {})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->open("sub", {.write = true})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->create("sub")), ErrorCode::kExists);
  EXPECT_EQ(refusal(directory_->remove("sub")), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->rename("f", "sub")), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->rename_to_new("f", "sub")), ErrorCode::kExists);
  EXPECT_THAT(names(), ElementsAre("f", "sub"));
}

TEST_P(DiskContract, refuses_a_name_of_more_than_255_bytes) {
  const std::string longest(255, 'x');
  const std::string name = longest + "x";
  create(longest);
  EXPECT_EQ(refusal(directory_->create(name)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->open(name, {})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->rename(longest, name)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(directory_->remove(name)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(disk().create_directory(path(name))), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(disk().open_directory(path(name))), ErrorCode::kInvalidArgument);
}

TEST_P(DiskContract, excludes_a_second_holder_of_a_lock) {
  auto lock = must(directory_->lock());
  auto second = must(disk().open_directory(path() + "/"));
  EXPECT_EQ(refusal(directory_->lock()), ErrorCode::kLocked);
  EXPECT_EQ(refusal(second->lock()), ErrorCode::kLocked);
  EXPECT_THAT(names(), ElementsAre());
  lock = nullptr;
  must(second->lock());
}

TEST_P(DiskContract, ends_the_process_at_a_name_that_is_no_single_component) {
  create("f");
  EXPECT_DEATH(end_with([&] { return directory_->open("", {}); }), "CHECK.*name");
  EXPECT_DEATH(end_with([&] { return directory_->create("a/b"); }), "CHECK.*name");
  EXPECT_DEATH(end_with([&] { return directory_->remove("."); }), "CHECK.*name");
  EXPECT_DEATH(end_with([&] { return directory_->rename("f", ".."); }), "CHECK.*name");
}

TEST_P(DiskContract, ends_the_process_at_a_write_that_the_mode_forbids) {
  create("f");
  auto reading = must(directory_->open("f", {}));
  auto direct = must(directory_->open("f", {.write = true, .direct = true}));
  EXPECT_DEATH(end_with([&] { return reading->write(0, {as_bytes("a")}); }), "CHECK.*write");
  EXPECT_DEATH(end_with([&] { return reading->truncate(0); }), "CHECK.*write");
  EXPECT_DEATH(end_with([&] { return direct->write_durably(0, {as_bytes("a")}); }), "CHECK");
}

}  // namespace
}  // namespace varve
