#include "library/records/key_as_text.h"

#include <cstdint>

#include "base/text_parts.h"
#include "library/records/key_copier.h"
#include "library/records/key_slots.h"
#include "varve/detail/key_text.h"

namespace varve::detail {
namespace {

std::string text_of_part(const KeyPart& part) {
  switch (part.kind) {
    case KeyPart::Kind::kUnsigned:
      return key_as_text(part.number);
    case KeyPart::Kind::kSigned:
      return key_as_text(part.as_signed());
    case KeyPart::Kind::kFloat:
      return part.bytes == sizeof(float) ? key_as_text(static_cast<float>(part.as_float()))
                                         : key_as_text(part.as_float());
    case KeyPart::Kind::kObject:
      return part.type->text(part.address);
    default:
      return std::string(text_of(part));
  }
}

bool add_typed_part(KeyParts& key, std::string_view text, const TreeLayout::Part& part) {
  const auto add = [&](auto number, auto add_number) {
    if (!read_key(text, number)) return false;
    (key.*add_number)(number, part.bytes);
    return part.bytes == 8 || key.parts[key.count - 1].number >> (8 * part.bytes) == 0;
  };
  if (part.kind == KeyPart::Kind::kUnsigned) return add(std::uint64_t{}, &KeyParts::add_unsigned);
  if (part.kind == KeyPart::Kind::kSigned) return add(std::int64_t{}, &KeyParts::add_signed);
  if (part.kind == KeyPart::Kind::kFloat)
    return part.bytes == sizeof(float) ? add(0.F, &KeyParts::add_float)
                                       : add(0., &KeyParts::add_float);
  key.add_text(text.data(), text.size());
  return true;
}

}  // namespace

std::string text_of_key(KeySpan key) {
  std::string text;
  for (const KeyPart& part : key) text += text_of_part(part) + '/';
  text.pop_back();
  return text;
}

KeyCopy key_of_text(std::string_view text, const TreeLayout& layout) {
  if (layout.parts[0].kind == KeyPart::Kind::kObject) {
    KeyCopy object;
    KeyCopier copier(object, {});
    layout.parts[0].type->read(text, copier);
    return object;
  }
  std::vector<std::string> parts;
  while (parts.size() + 1 < layout.count && text.contains('/'))
    parts.emplace_back(take_until(text, "/"));
  parts.emplace_back(text);
  return key_of_texts(parts, layout);
}

KeyCopy key_of_texts(std::span<const std::string> parts, const TreeLayout& layout) {
  if (parts.size() != layout.count) return {};
  KeyParts key;
  for (unsigned i = 0; i < layout.count; ++i)
    if (!add_typed_part(key, parts[i], layout.parts[i])) return {};
  return KeyCopy(key);
}

}  // namespace varve::detail
