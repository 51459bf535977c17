// Makes the C++ library time its waits by the steady clock; see ../steady_waits.cc.
#pragma once

#include_next <pthread.h>

#ifdef __cplusplus
#define _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT 1  // NOLINT: the C++ library's name
extern "C" int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                      clockid_t clock, const timespec* until);
#endif
