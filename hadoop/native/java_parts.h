// What this library shares with that of varve.jar.
#pragma once

#include "java/native/event_queue.h"
#include "java/native/fields.h"

namespace varve::hadoop {

using java::EventQueue;
using java::FieldReader;
using java::FieldWriter;

}  // namespace varve::hadoop
