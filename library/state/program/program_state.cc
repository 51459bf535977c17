#include "library/state/program/program_state.h"

#include <fmt/format.h>
#include <kj/common.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <stdexcept>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_plan.h"
#include "library/records/map_set.h"
#include "library/records/query_scope.h"
#include "varve/record_state.h"

namespace varve {

// NOLINTBEGIN(bugprone-parent-virtual-call)
SchemaInfo schema_of_machine(const StateMachine& machine) {
  SchemaInfo schema = machine.schema();
  const auto* records = dynamic_cast<const RecordMaps*>(&machine);
  if (records == nullptr || !schema.compiled.empty()) return schema;
  SchemaInfo derived = records->RecordMaps::schema();
  derived.name = std::move(schema.name);
  return derived;
}

void reset_state_of(StateMachine& machine) {
  // A timer that reset() sets must not name the last transaction of the old state.
  detail::MachineHooks::of(machine).txid = TxId();
  detail::MachineHooks::of(machine).wall_us = 0;
  if (auto* records = dynamic_cast<RecordMaps*>(&machine))
    return detail::MapSet::of(*records).reset();
  machine.reset();
}

Result<void> finish_load_of(StateMachine& machine) {
  auto* const records = dynamic_cast<RecordMaps*>(&machine);
  return step_of_load([&] {
    return records != nullptr ? detail::MapSet::of(*records).finish_load() : machine.finish_load();
  });
}

void ProgramState::add_checksums(std::vector<PartChecksum>& parts) const {
  if (records_ != nullptr) records_->RecordMaps::add_checksums(parts);
  const auto of_maps = static_cast<std::ptrdiff_t>(parts.size());
  machine_.add_checksums(parts);
  const auto is_repeat = [&](const PartChecksum& part) {
    return std::ranges::count(parts.begin(), parts.begin() + of_maps, part.name,
                              &PartChecksum::name) > 0;
  };
  parts.erase(std::remove_if(parts.begin() + of_maps, parts.end(), is_repeat), parts.end());
}
// NOLINTEND(bugprone-parent-virtual-call)

std::uint64_t ProgramState::form_of_checksum(std::string_view part) const {
  const bool is_new = records_ != nullptr && detail::MapSet::of(*records_).has_new_checksum(part);
  return residue_.form_of(part) + (is_new ? 2 : 0);
}

std::vector<SectionInfo> sections_of(StateMachine& machine) {
  SectionPlan declared;
  machine.save(machine.freeze_for_image(), declared);
  return declared.sections();
}

std::optional<std::string> why_invalid(const StateMachine& machine, Bytes transaction) {
  try {
    return why_invalid_or_throw(machine, transaction);
  } catch (const std::exception& lack_of_memory) {
    return text_of_exception(lack_of_memory);
  }
}

std::optional<std::string> why_invalid_or_throw(const StateMachine& machine, Bytes transaction) {
  const QueryScope scope(machine);  // on the event loop too, so that no thread is an exception
  try {
    const Result<void> valid = machine.validate(transaction);
    return valid ? std::nullopt : std::optional(valid.error().text());
  } catch (const std::exception& error) {
    if (is_lack_of_memory(error)) throw;
    return error.what();
  } catch (...) {
    return "an exception of unknown type";
  }
}

std::optional<std::string> ProgramState::why_misread(const SchemaInfo& stored,
                                                     const std::vector<TypeInBoth>& types) const {
  const std::optional<std::string> change =
      change_of_meaning(stored.compiled, own_->info.compiled, types);
  if (!change) return std::nullopt;
  return fmt::format(
      "this program would misread the stored data: {}; take that change back, and add a field "
      "or an enumerant with a new name and a new ordinal instead",
      *change);
}

// The build is reduced to 52 bits, because JSON has exact numbers only up to 53 bits.
void ProgramState::set_build(std::uint64_t build) {
  build_ = build == 0 ? 0 : build % ((std::uint64_t{1} << 52) - 1) + 1;
}

SchemaInfo ProgramState::own_with(std::uint64_t build) const {
  SchemaInfo schema = schema_of_machine(machine_);
  if (schema.compiled.empty()) schema.transaction_type = build;
  return schema;
}

void ProgramState::reset() {
  versions_ = machine_.versions();
  if (SchemaInfo own = schema_of_machine(machine_); !is_same_schema(own, own_->info))
    own_ = std::make_shared<const ShapedSchema>(std::move(own));
  records_ = dynamic_cast<const RecordMaps*>(&machine_);
  residue_.reset(machine_, own_->info);
  facts_.reset();
  met_ = {};
  writer_build_ = 0;
  has_transactions_ = false;
  loaded_.reset();
  put_in_force(own_);
  set_version(1);
}

Result<void> ProgramState::load(ImageSource& source, const SchemaInfo& written) {
  reset();
  has_transactions_ = true;
  residue_.load(source);
  TRY(facts_.load(source));
  // meet() asks the machine for its sections, and a failed load may have left it in any state.
  if (!written.compiled.empty() && !is_same_schema(written, own_->info)) reset_state_of(machine_);
  if (const std::optional<std::string> why = meet(written))
    return fail(ErrorCode::kRefused,
                fmt::format("loading the image of txid {}: {}", source.txid().value, *why));
  for (const ImageSource::Section& section : source.sections()) {
    const std::uint32_t version = program_version_in(section.info.name);
    if (version == 0) continue;
    if (section.records != 1 || this->version() != 1)
      return fail(ErrorCode::kDamaged,
                  fmt::format("the image of txid {} has not exactly one record about the program",
                              source.txid().value));
    set_version(version);
    source.consume(section.info.id, [this](std::uint32_t, const RecordView& records) {
      loaded_ = as_text(records.record(0));
      return ok();
    });
  }
  if (runs(version())) return ok();
  return fail(ErrorCode::kRefused, fmt::format("loading the image of txid {}: {}",
                                               source.txid().value, cannot_run(version())));
}

Result<void> ProgramState::finish_load() {
  facts_.finish_load();
  if (!loaded_) return ok();
  ASSIGN_OR_RETURN(const SegmentStart start, decode_segment_start(as_bytes(*loaded_)));
  loaded_.reset();
  if (start.schema.empty()) return ok();
  const std::optional<std::string> why = take(start);
  return why ? Result<void>(fail(ErrorCode::kRefused, "loading an image: " + *why)) : ok();
}

std::function<void(ImageSink&)> ProgramState::freeze() const {
  if (own_is_in_force() && version() == 1) return facts_.freeze();
  const SchemaInfo schema = own_is_in_force() ? SchemaInfo() : in_force_->info;
  const std::string record =
      encode(SegmentStart{schema.compiled, schema.transaction_type, schema.name, {}});
  return [record, version = version(), facts = facts_.freeze()](ImageSink& sink) {
    facts(sink);
    RecordProducer produce = [record, done = false](RecordBuffer& chunk) mutable {
      if (std::exchange(done, true)) return false;
      std::ranges::copy(as_bytes(record), chunk.add(record.size()).begin());
      return true;
    };
    // Above version 1 the section is required, so that a release of Varve that knows no program
    // versions refuses the image.
    sink.add_section(
        {.name = fmt::format("{}{}", kProgramSectionPrefix, version), .required = version > 1},
        {std::move(produce)});
  };
}

std::optional<std::string> ProgramState::check(Bytes& transaction) {
  if (!runs(version())) return cannot_run(version());
  cleared_ = gap_.without_misread_residue(transaction);
  if (cleared_.size() > 0) transaction = bytes_of_words(cleared_);
  if (!gap_.hides_part_of(transaction)) return std::nullopt;
  return fmt::format("{}; use the program that wrote it, or a newer one",
                     own_->shape->misfit_of(transaction));
}

std::optional<std::string> ProgramState::objection_to(const ProgramVersion& record) const {
  if (record.version > versions_.newest) return cannot_run(record.version);
  if (record.before > 0 && !runs(version())) return cannot_run(version());
  return std::nullopt;
}

std::optional<std::string> ProgramState::take(const SegmentStart& start) {
  return meet({start.schema, start.transaction_type, start.schema_name});
}

// Puts a stored schema in force, or returns why this program would misread it (R103). The types of
// the state's records are compared too, even in a replay, because a record that apply() creates
// gets this program's defaults.
std::optional<std::string> ProgramState::meet(const SchemaInfo& stored) {
  const SchemaInfo& own = own_->info;
  const bool names_build = own.compiled.empty() && stored.compiled.empty();
  writer_build_ = names_build ? stored.transaction_type : 0;
  if (own.compiled.empty() || stored.compiled.empty()) return std::nullopt;
  if (!is_same_schema(stored, met_) && !is_same_schema(stored, own)) {
    std::vector<TypeInBoth> types{{stored.transaction_type, own.transaction_type}};
    for (const SectionInfo& section : sections_of(machine_))
      types.push_back({section.record_type, section.record_type});
    if (auto why = why_misread(stored, types)) return why;
    residue_.meet(stored);
    met_ = stored;
  }
  put_in_force(stored);
  return std::nullopt;
}

void ProgramState::take(const ProgramVersion& record) {
  CHECK(record.version <= versions_.newest, record.version, versions_.newest);
  if (record.before == 0) set_version(std::max(version(), record.version));
  const std::uint32_t before = version();
  const auto upgrade = [&]() -> Reply {
    try {
      while (version() < record.version) {
        set_version(version() + 1);
        machine_.upgrade(version());
      }
      return {};
    } catch (const Rollback&) {
      set_version(before);
      throw std::logic_error("upgrade() has thrown a varve::Rollback");
    } catch (...) {
      set_version(before);
      throw;
    }
  };
  if (records_ == nullptr) {
    // Such a machine undoes one step at most.
    KJ_DEFER(if (record.version > before + 1) detail::MachineHooks::of(machine_).has_undone =
                 false);
    upgrade();
  } else {
    detail::MapSet::of(*records_).transact(upgrade);
  }
}

bool ProgramState::runs(std::uint32_t version) const {
  return versions_.oldest <= version && version <= versions_.newest;
}

std::string ProgramState::cannot_run(std::uint32_t version) const {
  return fmt::format(
      "version {} of the program is active there, and this one runs versions {} "
      "to {}; {}",
      version, versions_.oldest, versions_.newest,
      version > versions_.newest
          ? "use a newer program"
          : "first finalize the upgrade with a program that runs that version too");
}

void ProgramState::set_version(std::uint32_t version) {
  std::atomic_ref(machine_.version_in_force_).store(version, std::memory_order_relaxed);
  checks_ = !own_is_in_force() || !runs(version);
  machine_.version_has_changed();
}

void ProgramState::put_in_force(SchemaInfo schema) {
  if (own_->shape == nullptr || is_same_schema(schema, in_force_->info)) return;
  if (is_same_schema(schema, own_->info)) return put_in_force(own_);
  auto shaped = std::make_shared<const ShapedSchema>(std::move(schema));
  if (shaped->shape != nullptr) put_in_force(shaped->digest() == own_->digest() ? own_ : shaped);
}

void ProgramState::put_in_force(SharedSchema schema) {
  const bool is_same = gate_ != nullptr && schema == in_force_ && gap_.own == own_->shape;
  in_force_ = std::move(schema);
  checks_ = !own_is_in_force() || !runs(version());
  if (is_same) return;
  gap_ = {own_->shape, in_force_->shape, machine_.keeps_unknown_fields()};
  gate_ = own_->shape == nullptr ? nullptr
                                 : std::make_shared<const SubmissionGate>(
                                       own_->shape, own_is_in_force() ? nullptr : in_force_->shape,
                                       gap_.keeps_unknown_fields, records_ != nullptr);
}

}  // namespace varve
