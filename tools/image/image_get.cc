#include <fmt/format.h>

#include "base/result.h"
#include "base/text/utf8.h"
#include "tools/image/commands.h"
#include "tools/image/image_section.h"
#include "tools/view/filter_check.h"
#include "tools/view/yarn_name.h"

namespace varve {

namespace {

Result<KeyFields> key_or_first_field(const ImageSection& section) {
  if (section.rules().has_key) return section.rules().key;
  ASSIGN_OR_RETURN(const RecordPrinter* schema, section.schema());
  ASSIGN_OR_RETURN(const auto fields, FieldPath::of_root(*schema));
  return fields.empty() ? KeyFields{} : KeyFields{{fields.front()}};
}

}  // namespace

Task<Result<void>> image_get(Viewer& viewer, std::string key) {
  key = key_of_yarn_name(key);
  const auto slash = key.find('/');
  const std::string wanted = slash == key.npos ? "" : key.substr(slash + 1);
  CO_ASSIGN_OR_RETURN(auto image,
                      co_await open_newest_image(viewer, viewer.options().paths.front()));
  CO_TRY(check_typed_rules(viewer.options(), *image));
  CO_ASSIGN_OR_RETURN(const auto section, ImageSection::open(viewer, *image, key.substr(0, slash)));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets,
                            section->name()));
  CO_ASSIGN_OR_RETURN(const KeyFields fields, key_or_first_field(*section));
  if (fields.is_hidden())
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("the key {} is secret; add --secrets", fields.names()));
  const std::string shown = escaped(wanted);  // so a key can be typed as `image check` prints it
  bool found = false;
  const auto look = [&](Bytes record, RecordPlace) {
    const Result<std::string> own = fields.key_of(record);
    if (own && escaped(fields.for_people(*own)) == shown && section->printer().fits(record)) {
      section->printer().print(record, "");
      found = true;
    }
    return ok();
  };
  // A bug may have given two records one key, so the first match does not end the scan.
  CO_TRY(co_await section->each(look));
  section->printer().finish();
  if (found) co_return ok();
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("{} has no record {}; a key there is {}/{}", image->path(), key,
                             section->name(), fields.names()));
}

}  // namespace varve
