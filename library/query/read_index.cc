#include "library/query/read_index.h"

#include <unordered_set>

#include "base/bytes.h"
#include "base/digest.h"

namespace varve {
namespace {

using ReadNode = ReadIndex::Node;

bool begins_before(const ReadNode& one, const ReadNode& other) {
  const void* const low = one.read.low.get();
  const void* const other_low = other.read.low.get();
  if ((low == nullptr) != (other_low == nullptr)) return low == nullptr;
  if (low != nullptr && one.read.less(low, other_low)) return true;
  if (low != nullptr && one.read.less(other_low, low)) return false;
  return one.number < other.number;
}

bool stands_above(const ReadNode& one, const ReadNode& other) {
  return keyed_digest_of(bytes_of(one.number), 0) > keyed_digest_of(bytes_of(other.number), 0);
}

ReadNode* with_children(ReadNode* node, ReadNode* left, ReadNode* right) {
  node->left = left;
  node->right = right;
  node->highest = node->read.high.get();
  for (const ReadNode* child : {left, right})
    if (child != nullptr && node->highest != nullptr &&
        (child->highest == nullptr || node->read.less(node->highest, child->highest)))
      node->highest = child->highest;
  return node;
}

// The reads before `at`, and those after it. `at` itself is in neither.
std::pair<ReadNode*, ReadNode*> split_reads(ReadNode* tree, const ReadNode& at) {
  if (tree == nullptr) return {};
  if (tree == &at) return {tree->left, tree->right};
  if (begins_before(*tree, at)) {
    const auto [before, after] = split_reads(tree->right, at);
    return {with_children(tree, tree->left, before), after};
  }
  const auto [before, after] = split_reads(tree->left, at);
  return {before, with_children(tree, after, tree->right)};
}

ReadNode* join_reads(ReadNode* before, ReadNode* after) {
  if (before == nullptr || after == nullptr) return before == nullptr ? after : before;
  if (stands_above(*before, *after))
    return with_children(before, before->left, join_reads(before->right, after));
  return with_children(after, join_reads(before, after->left), after->right);
}

template <typename Found>
void each_read_of(const void* key, const ReadNode* tree, const Found& found) {
  for (; tree != nullptr; tree = tree->right) {
    const detail::KeyRead& read = tree->read;
    if (tree->highest != nullptr && read.less(tree->highest, key)) return;
    each_read_of(key, tree->left, found);
    if (read.low != nullptr && read.less(key, read.low.get())) return;
    if ((read.high == nullptr || !read.less(read.high.get(), key)) &&
        (!read.includes || read.includes(key)))
      found(tree->reader);
  }
}

}  // namespace

ReadIndex::Entries ReadIndex::add(KeyReads reads, void* reader) {
  Entries entries;
  entries.reserve(reads.size());
  for (detail::KeyRead& read : reads) {
    Node*& root = roots_[{read.source.map, read.source.index}];
    entries.push_back({std::move(read), reader, ++added_});
    const auto [before, after] = split_reads(root, entries.back());
    root = join_reads(join_reads(before, with_children(&entries.back(), nullptr, nullptr)), after);
  }
  return entries;
}

void ReadIndex::remove(Entries& entries) {
  for (const Node& node : entries) {
    Node*& root = roots_.at({node.read.source.map, node.read.source.index});
    const auto [before, after] = split_reads(root, node);
    root = join_reads(before, after);
  }
  entries.clear();
}

std::vector<void*> ReadIndex::readers_of_changes(const FrozenMaps& before,
                                                 const FrozenMaps& now) const {
  std::vector<void*> readers;
  std::unordered_set<void*> known;
  const detail::FrozenTable::ChangedKey changed = [&](const detail::KeySource& source,
                                                      const void* key) {
    if (const auto root = roots_.find({source.map, source.index}); root != roots_.end())
      each_read_of(key, root->second, [&](void* reader) {
        if (known.insert(reader).second) readers.push_back(reader);
      });
  };
  for (std::size_t i = 0; i < before.sections.size(); ++i)
    now.sections.at(i)->each_key_changed_since(*before.sections[i], changed);
  return readers;
}

}  // namespace varve
