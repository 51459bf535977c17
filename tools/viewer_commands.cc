// The command lines of `varve log` and `varve image`.
#include <memory>

#include "base/result.h"
#include "tools/console/commands.h"
#include "tools/image/commands.h"
#include "tools/image/image_importer.h"
#include "tools/log/commands.h"
#include "tools/log/log_importer.h"
#include "tools/log/text_pattern.h"
#include "tools/view/epoch_option.h"
#include "tools/view/filter_check.h"
#include "tools/view/import.h"
#include "tools/view/view_command.h"

namespace varve {

namespace {

using FallibleView = std::function<Task<Result<void>>(Viewer&)>;

Task<void> view_and_tell(Viewer& viewer, FallibleView view) {
  const Result<void> done = co_await view(viewer);
  if (!done) viewer.problem(done.error());
}

// An error of the view becomes a problem of the viewer.
ViewWork telling(FallibleView view) {
  return [view = std::move(view)](Viewer& viewer) { return view_and_tell(viewer, view); };
}

Task<void> view_if_filter_fits(Viewer& viewer, ViewWork view) {
  const ViewOptions& options = viewer.options();
  const Result<void> good =
      co_await check_log_filter(viewer.seams(), options.paths, options.where, options.secrets);
  if (good) {
    co_await view(viewer);
  } else {
    viewer.problem(good.error());
  }
}

// Declares a command on logs. It begins only when its filter fits their schemas.
ViewCommand log_command(CLI::App& group, const char* name, const char* description, ViewWork view,
                        Command& chosen) {
  const ViewWork checked = [view = std::move(view)](Viewer& viewer) {
    return view_if_filter_fits(viewer, view);
  };
  return {group, name, description, checked, chosen};
}

Task<Result<void>> import_from(Viewer& viewer, const ImportOptions& options) {
  CO_ASSIGN_OR_RETURN(const TextSource source, open_text(viewer.options().paths.front()));
  const MakeImporter importer = options.kind == "log" ? log_importer : image_importer;
  co_return co_await import_files(viewer, source, options, importer);
}

void add_view_import(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<ImportOptions>(ImportOptions{.kind = group.get_name()});
  const auto run = std::make_shared<ViewRun>();
  CLI::App* command = group.add_subcommand(
      "import", "Write the files of an export, edited or not, into a new directory");
  command
      ->add_option("FILE", run->options.paths.emplace_back(),
                   "the export, JSON or XML; - is standard input")
      ->required()
      ->type_name("");
  command->add_option("DIR", options->directory, "a missing or an empty directory")
      ->required()
      ->type_name("");
  command->add_flag("--json", run->options.json, "print the result as JSON");
  command
      ->add_option("--entry-size", options->limit.bytes_max,
                   "refuse a larger entry; default: 160MiB")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->type_name("SIZE");
  if (options->kind == "log") {
    command->add_flag("--fix-txids", options->fix_txids,
                      "number the transactions anew, after some were removed or added");
    add_epoch_above(*command, options->epoch_above);
  }
  const ViewWork view =
      telling([options](Viewer& viewer) { return import_from(viewer, *options); });
  command->final_callback(
      [run, view, &chosen] { chosen = [run, view] { return run_view(*run, view); }; });
}

void add_log_stat(CLI::App& group, Command& chosen) {
  const auto brief = std::make_shared<bool>();
  const ViewWork view = [brief](Viewer& viewer) {
    return *brief ? log_stat(viewer) : log_stat_and_counts(viewer);
  };
  ViewCommand command = log_command(
      group, "stat",
      "Print the segments of a log, its writers, its gaps, and counts by kind, epoch and minute",
      view, chosen);
  command.places().filter().output();
  command.parser().add_flag("--brief", *brief, "print only the segments; that is quick");
}

struct LogSearch {
  PatternOptions options;
  std::function<bool(const std::string&)> pattern;
  bool found = false;
};

Task<Result<void>> search_log(Viewer& viewer, LogSearch& search) {
  CO_ASSIGN_OR_RETURN(search.pattern, compile_pattern(search.options));
  co_await log_cat(viewer);
  if (search.found || viewer.exit_status() != kExitFine) co_return ok();
  co_return fail(ErrorCode::kNotFound, "no transaction matches");
}

void add_log_grep(CLI::App& group, Command& chosen) {
  const auto search = std::make_shared<LogSearch>();
  const ViewWork view = telling([search](Viewer& viewer) { return search_log(viewer, *search); });
  ViewCommand command = log_command(
      group, "grep",
      "Print the transactions whose text matches a pattern; exit status 1 when none does", view,
      chosen);
  CLI::App& parser = command.parser();
  parser.add_option("PATTERN", search->options.pattern, "a regular expression, as for grep -E")
      ->required()
      ->type_name("");
  parser.add_flag("-i,--ignore-case", search->options.ignore_case, "take a for A");
  parser.add_flag("-F,--fixed-strings", search->options.fixed, "the pattern is a plain text");
  parser.add_flag("-v,--invert-match", search->options.invert, "print those that do not match");
  command.places().filter().output().recover();
  command.options().matches = [search](const std::string& text) {
    const bool matches = search->pattern(text);
    search->found = search->found || matches;
    return matches;
  };
}

Task<Result<void>> follow_place(Viewer& viewer) {
  const TxId from = viewer.options().from;
  return log_follow(viewer, viewer.options().paths.front(),
                    from.value > 0 ? std::optional(from) : std::nullopt);
}

void add_image_get(CLI::App& group, Command& chosen) {
  const auto key = std::make_shared<std::string>();
  const ViewWork view = telling([key](Viewer& viewer) { return image_get(viewer, *key); });
  ViewCommand command(group, "get", "Print each record with this key", view, chosen);
  command.parser()
      .add_option("KEY", *key,
                  "SECTION/KEY, such as jobs/7; or application_TIME_ID, appattempt_TIME_ID_NUMBER")
      ->required()
      ->type_name("");
  command.places(1).filter().output().rules();
}

void add_section_name(CLI::App& parser, std::string& section) {
  parser.add_option("SECTION", section, "a section that `varve image stat` lists")
      ->required()
      ->type_name("");
}

void add_image_delimited(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<DelimitedOptions>();
  const ViewWork view =
      telling([options](Viewer& viewer) { return image_delimited(viewer, *options); });
  ViewCommand command(group, "delimited", "Print fields of a section's records as TSV or CSV", view,
                      chosen);
  CLI::App& parser = command.parser();
  add_section_name(parser, options->section);
  parser
      .add_option("--columns", options->columns,
                  "fields at any depth, such as id,user,context.queue; default: those of the root")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("FIELDS");
  parser.add_option("--delimiter", options->delimiter, "between the columns; default: \\t, a tab")
      ->transform([](const std::string& text) { return text == "\\t" ? "\t" : text; });
  parser.add_flag("--raw", options->raw,
                  "print texts as they are, also control characters and formulas");
  parser.add_flag("--no-header", options->no_header, "do not print the names of the columns");
  command.places(1).filter().output();
}

void add_image_distribution(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<DistributionOptions>();
  const ViewWork view =
      telling([options](Viewer& viewer) { return image_distribution(viewer, *options); });
  ViewCommand command(group, "distribution",
                      "Count a section's records by their size, or by the value of a field", view,
                      chosen);
  CLI::App& parser = command.parser();
  HistogramOptions& histogram = options->histogram;
  add_section_name(parser, options->section);
  command.places(1).filter().output();
  parser.add_option("--by", options->field, "a field at any depth; default: the record's size")
      ->type_name("FIELD");
  parser
      .add_option(
          "--step", histogram.step,
          "the width of a range of numbers; default: each is twice as wide as the one before")
      ->type_name("SIZE");
  parser.add_option("--max", histogram.max, "numbers from this one on share one range")
      ->type_name("SIZE");
  parser.add_option("--top", histogram.top, "show this many of the most frequent texts")
      ->capture_default_str();
  parser.add_flag("--human", histogram.human, "print the numbers as KiB, MiB, GiB");
  parser.add_flag("--svg", options->svg, "print a picture")->excludes("--json", "--xml");
}

}  // namespace

void add_log_commands(CLI::App& app, Command& chosen) {
  CLI::App& group = *app.add_subcommand(
      "log", "Look at edit logs: segments, a journal directory, or a journal at any address");
  group.require_subcommand(1);
  const auto add = [&](const char* name, const ViewWork& view, const char* description) {
    return log_command(group, name, description, view, chosen);
  };
  add("cat", log_cat, "Print every transaction with the names of its fields")
      .places()
      .filter()
      .output()
      .recover();
  add_log_stat(group, chosen);
  add("verify", log_verify,
      "Check every byte of every file; a torn tail is a note, corruption is exit status 1")
      .places()
      .output();
  add("diff", log_diff,
      "Find the first transaction in which two logs differ, by their checksums, and print it; exit "
      "status 1 when there is one")
      .places(2)
      .filter()
      .output();
  add_log_grep(group, chosen);
  add("follow", telling(follow_place),
      "Print transactions as they come; without --from, from the next one on")
      .places(1)
      .filter()
      .output();
  add("export", telling(log_export),
      "Print a log as JSON or XML, from which `import` makes the same bytes")
      .places(1)
      .filter()
      .output()
      .recover();
  add_view_import(group, chosen);
}

void add_image_commands(CLI::App& app, Command& chosen) {
  CLI::App& group = *app.add_subcommand(
      "image",
      "Look at images: files, a directory of images, or those of a journal at any address");
  group.require_subcommand(1);
  const auto add = [&](const char* name, const ViewWork& view, const char* description) {
    return ViewCommand(group, name, description, view, chosen);
  };
  add("cat", image_cat,
      "Print every record with the names of its fields; of a directory, those of the newest image "
      "in --from .. --to")
      .places()
      .filter()
      .output();
  add("stat", image_stat, "Print the namespace, the txid and the contents of images")
      .places()
      .output();
  add("verify", image_verify, "Check every byte").places().output();
  add("diff", image_diff,
      "Print the records that were removed (-), added (+) or changed (~) from the first image to "
      "the second; exit status 1 when there are any")
      .places(2)
      .filter()
      .output()
      .rules();
  add_image_get(group, chosen);
  add_image_delimited(group, chosen);
  add_image_distribution(group, chosen);
  add("check", telling(image_check),
      "Find references that lead nowhere, repeated keys and impossible states; exit status 1 when "
      "there are any")
      .places(1)
      .filter()
      .output()
      .rules();
  add("export", telling(image_export),
      "Print an image as JSON or XML, from which `import` makes the same bytes")
      .places(1)
      .filter()
      .output();
  add_view_import(group, chosen);
}

}  // namespace varve
