// What this library shares with that of varve.jar.
#pragma once

#include "base/fields.h"
#include "java/native/event_queue.h"

namespace varve::hadoop {

using java::EventQueue;

}  // namespace varve::hadoop
