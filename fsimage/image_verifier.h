// Reads a whole image and checks every byte of it, every record's place too, on the workers.
#pragma once

#include <span>

#include "base/task.h"
#include "base/workers.h"
#include "fsimage/give_way.h"
#include "fsimage/image_reader.h"
#include "fsimage/image_scan.h"

namespace varve {

// A section in `checked` must also pass its SectionInfo::check. `image` and `checked` must outlive
// the task. Errors name the file and the offset.
Task<Result<void>> verify_image(ImageReader& image, Workers& workers, GiveWay give_way = {},
                                std::span<const SectionInfo> checked = {});

// For a copy of an image that has passed verify_image(). The digests prove that each byte is the
// same, so nothing is decompressed.
Task<Result<void>> verify_copy(ImageReader& image, Workers& workers, GiveWay give_way);

}  // namespace varve
