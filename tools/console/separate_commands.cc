#include "tools/console/separate_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "base/result.h"
#include "tools/console/subprocess.h"

namespace varve {

Error exec_separate(const SeparateCommand& command, std::vector<std::string> words) {
  const Result<std::string> program = locate_program(command.program());
  if (!program) return program.error();
  words.front() = "varve";
  const std::vector<char*> list = exec_list(words);
  ::execv(program->c_str(), list.data());
  return Error(ErrorCode::kIo, fmt::format("starting {}: {}", *program, std::strerror(errno)));
}

Result<CommandHelp> help_of_separate(const SeparateCommand& command) {
  ASSIGN_OR_RETURN(const std::string program, locate_program(command.program()));
  SubprocessOptions options{
      .program = program, .words = {program, std::string(kDescribeArgument)}, .piped = true};
  ASSIGN_OR_RETURN(Subprocess process, Subprocess::start(std::move(options)));
  process.end_input();
  std::vector<std::string> fields;
  while (auto field = process.read_line(kHelpFieldEnd)) fields.push_back(*std::move(field));
  const int status = process.wait();
  std::optional<CommandHelp> help = decode_help(fields);
  if (status == 0 && help) return *std::move(help);
  return fail(ErrorCode::kRefused,
              fmt::format("{} did not describe its command (exit status {}); install the one that "
                          "belongs to this varve",
                          program, status));
}

}  // namespace varve
