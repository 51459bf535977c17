// std::condition_variable::wait() is the only function for which Varve would need the C++ runtime
// of GCC 12. RHEL 9 has that of GCC 11. The two versions differ only for a thread that is
// cancelled, and Varve cancels none. So the linker sends all calls to the older version.
extern "C" void older_wait(void* condition, void* lock);
__asm__(
    ".symver older_wait,"
    "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE@GLIBCXX_3.4.11");

extern "C" void __wrap__ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(void* condition,
                                                                                 void* lock) {
  older_wait(condition, lock);
}
