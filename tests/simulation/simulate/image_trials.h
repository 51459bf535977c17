// The rules of checkpoints and images: one row of faults.cc, and four of trials.cc.
#pragma once

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

// Somebody deletes or empties an image that no start needs, under a running process.
bool lose_a_spare_image(Stage& stage);

// Somebody deletes or empties one image of a purged log, or all. A start works as soon as a tool
// says that all is well, and at the latest after the leader's next probe (protocol R114).
bool lose_needed_images(Stage& stage);
// All images or all segments vanish, and the replicas stop cleanly at once. Then a start works, or
// a replica has saved all that was acknowledged (protocol R140).
bool lose_files_before_a_stop(Stage& stage);
// Each disk has room for little more than two images. Checkpoints and writes go on, and no disk of
// the log loses its last image.
bool leave_room_for_two_images(Stage& stage);
// No single term reaches a bound of the checkpoints. Together they do, and so an image is made.
bool keep_terms_short(Stage& stage);

}  // namespace varve::sim
