// What stands behind varve/detail/map_tree.h.
#include <kj/exception.h>

#include <cstring>
#include <utility>

#include "library/records/key_search.h"
#include "library/records/map_tree.h"

namespace varve::detail {
namespace {

// More objects than a change can leave behind.
constexpr std::size_t kReclaimedByChange = 16;

LooseSlot slot_or_free(const TreeLayout& layout, KeySpan key, Generation born, const void* cell) {
  try {
    return make_slot(layout, key, born);
  } catch (...) {
    if (cell != nullptr) layout.destroy_cell(cell);
    throw;
  }
}

}  // namespace

LeafRun::LeafRun(LeafRun&& other) noexcept = default;

LeafRun& LeafRun::operator=(LeafRun&& other) noexcept {
  std::swap(layout_, other.layout_);
  std::swap(leaves_, other.leaves_);
  return *this;
}

LeafRun::~LeafRun() {
  for (const Node* leaf : leaves_) destroy_tree(*layout_, leaf);
}

bool LeafRun::takes(KeySpan key) const {
  if (leaves_.empty()) return true;
  const Node* const last = leaves_.back();
  return is_below(*layout_, last->slot(last->count - 1U, layout_->key_bytes), key);
}

void LeafRun::append(KeySpan key, const void* cell) {
  const LooseSlot slot = slot_or_free(*layout_, key, kFirstGeneration, cell);
  if (leaves_.empty() || leaves_.back()->count == kFanout)
    leaves_.push_back(new_node(*layout_, true, kFirstGeneration));
  Node* const leaf = leaves_.back();
  std::memcpy(slot_to_write(*layout_, leaf, leaf->count), slot.bytes.data(), layout_->key_bytes);
  if (layout_->destroy_cell != nullptr) static_cast<Leaf*>(leaf)->cells[leaf->count] = cell;
  leaf->count++;
}

std::size_t LeafRun::leaf_count() const {
  return leaves_.size();
}

const Node* LeafRun::leaf(std::size_t index) const {
  return leaves_[index];
}

bool LeafRun::ascend(const std::vector<LeafRun>& runs) {
  const LeafRun* before = nullptr;
  for (const LeafRun& run : runs) {
    if (run.leaves_.empty()) continue;
    if (before != nullptr && !before->takes(key_in(*run.layout_, run.leaves_.front(), 0)))
      return false;
    before = &run;
  }
  return true;
}

LiveTree::LiveTree(const TreeLayout& layout) : tree_(std::make_shared<MapTree>(layout)) {}

LiveTree::~LiveTree() = default;

Generation LiveTree::begin_change() {
  tree_->generations().reclaim(kReclaimedByChange);
  return tree_->generations().current();
}

void LiveTree::insert(const TreePlace& place, KeySpan key, const void* cell) {
  KJ_DEFER(root_ = tree_->root());
  tree_->insert(place, slot_or_free(tree_->layout(), key, tree_->generations().current(), cell),
                cell);
}

void LiveTree::replace(const TreePlace& place, KeySpan key, const void* cell) {
  KJ_DEFER(root_ = tree_->root());
  if (key.count == 0) return tree_->replace(place, nullptr, cell);
  const LooseSlot slot = slot_or_free(tree_->layout(), key, tree_->generations().current(), cell);
  tree_->replace(place, &slot, cell);
}

void LiveTree::replace_and_keep(const TreePlace& place, const LooseSlot& key, const void* cell) {
  KJ_DEFER(root_ = tree_->root());
  tree_->replace_and_keep(place, key, cell);
}

void LiveTree::erase(const TreePlace& place) {
  KJ_DEFER(root_ = tree_->root());
  tree_->erase(place);
}

void LiveTree::retire(const OldCell& old) {
  Generations& generations = tree_->generations();
  if (old.is_lent || generations.keeps_old_values())
    generations.keep_old_value(old.cell, old.bytes, old.born, tree_->layout().destroy_cell);
  else
    generations.retire(old.cell, old.bytes, old.born, tree_->layout().destroy_cell);
}

bool LiveTree::may_overwrite(const OldCell& old) const {
  const Generations& generations = tree_->generations();
  return !old.is_lent && !generations.keeps_old_values() && !generations.seen(old.born);
}

void LiveTree::clear() {
  replace_tree(std::make_shared<MapTree>(tree_->layout()));
}

bool LiveTree::adopt(std::vector<LeafRun> runs) {
  if (!LeafRun::ascend(runs)) return false;
  replace_tree(std::make_shared<MapTree>(tree_->layout(), std::move(runs)));
  return true;
}

void LiveTree::replace_tree(std::shared_ptr<MapTree> tree) {
  if (tree_->generations().keeps_old_values()) {
    tree->generations().keep_old_values();
    old_trees_.push_back(tree_);
  }
  tree_ = std::move(tree);
  root_ = tree_->root();
}

FrozenTree LiveTree::freeze() {
  return {tree_, tree_->generations().freeze(), root_};
}

void LiveTree::keep_old_values() {
  tree_->generations().keep_old_values();
}

void LiveTree::drop_old_values() {
  tree_->generations().drop_old_values();
  old_trees_.clear();
}

void LiveTree::reclaim(std::size_t objects_max) {
  tree_->generations().reclaim(objects_max);
}

std::uint64_t LiveTree::copied_bytes() const {
  return tree_->generations().copied_bytes();
}

MapUsage LiveTree::usage() const {
  const Generations& generations = tree_->generations();
  return {.old_bytes = generations.held_bytes(),
          .newest_view_bytes = generations.kept_since_freeze(),
          .can_reclaim = generations.has_released_views()};
}

void LiveTree::check_invariants() const {
  tree_->check_invariants();
}

}  // namespace varve::detail
