#include "tools/doctor/findings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/nfs_mounts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class DoctorFindings : public ::testing::Test {
 protected:
  // The verdict of the newest finding, which must say what to do unless it is fine.
  Severity verdict() const {
    const DoctorFinding& last = diagnosis_.findings().back();
    EXPECT_EQ(last.advice.empty(), last.verdict == Severity::kFine) << last.text;
    return last.verdict;
  }
  template <typename... Parameters, typename... Facts>
  Severity of(void (Diagnosis::*judge)(const std::string&, Parameters...), const Facts&... facts) {
    (diagnosis_.*judge)("it", facts...);
    return verdict();
  }
  const DoctorFinding& newest() const { return diagnosis_.findings().back(); }

  using Texts = std::vector<std::string>;
  Diagnosis diagnosis_;
};

TEST_F(DoctorFindings, a_log_needs_a_local_disk_unless_it_is_shared) {
  EXPECT_EQ(of(&Diagnosis::file_system, "xfs", false), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::file_system, "overlay", false), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::file_system, "tmpfs", true), Severity::kProblem);
  EXPECT_EQ(of(&Diagnosis::file_system, "nfs4", false), Severity::kProblem);
  EXPECT_EQ(of(&Diagnosis::file_system, "nfs4", true), Severity::kFine);
}

TEST_F(DoctorFindings, a_shared_mount_needs_its_options_and_the_server_cannot_be_seen) {
  diagnosis_.shared_mount("it", {"xfs", {"rw"}});
  EXPECT_THAT(diagnosis_.findings(), ::testing::IsEmpty());
  diagnosis_.shared_mount("it", fit_nfs_mount());
  EXPECT_EQ(diagnosis_.count(Severity::kFine), 1u);
  EXPECT_EQ(diagnosis_.count(Severity::kUnknown), 2u);
  EXPECT_THAT(newest().text, ::testing::HasSubstr("fs.leases-enable=0"));
  diagnosis_.shared_mount("it", default_nfs_mount());
  EXPECT_EQ(diagnosis_.count(Severity::kProblem), 2u);
  diagnosis_.shared_mount("it", {"cifs", {"rw"}});
  EXPECT_EQ(newest().verdict, Severity::kUnknown);
  EXPECT_EQ(diagnosis_.count(Severity::kFine), 1u);
}

TEST_F(DoctorFindings, space_must_hold_the_log_and_leave_room) {
  EXPECT_EQ(of(&Diagnosis::space, 99u, 100u), Severity::kProblem);
  EXPECT_EQ(of(&Diagnosis::space, 100u, 100u), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::space, 3ull << 29, 100u), Severity::kFine);
  EXPECT_EQ(newest().text, "1.5 GiB free");
}

TEST_F(DoctorFindings, syncs_are_held_against_the_lease) {
  EXPECT_EQ(of(&Diagnosis::sync, 1ms, 20ms, 2s), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::sync, 15ms, 20ms, 2s), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::sync, 1ms, 600ms, 2s), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::sync, 1ms, 600ms, 10s), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::sync, 1100ms, 1200ms, 2s), Severity::kProblem);
}

TEST_F(DoctorFindings, the_lease_that_a_round_trip_asks_for_is_long_enough) {
  EXPECT_EQ(of(&Diagnosis::round_trip, 200ms, 2s), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::round_trip, 200ms, 300ms), Severity::kProblem);
  EXPECT_EQ(of(&Diagnosis::round_trip, 250ms, 2s), Severity::kWarning);
  EXPECT_THAT(newest().advice, ::testing::HasSubstr("--election-timeout 3s"));
  EXPECT_EQ(of(&Diagnosis::round_trip, 250ms, 3s), Severity::kFine);
}

TEST_F(DoctorFindings, a_clock_may_differ_in_both_directions) {
  EXPECT_EQ(of(&Diagnosis::clock, -1s), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::clock, 3s), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::clock, -3s), Severity::kWarning);
  EXPECT_EQ(newest().text, "3.0 s behind this machine's");
}

TEST_F(DoctorFindings, a_certificate_is_renewed_in_its_last_month) {
  EXPECT_EQ(of(&Diagnosis::certificate, 31 * 86'400, 0), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::certificate, 29 * 86'400, 0), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::certificate, 5, 5), Severity::kProblem);
}

TEST_F(DoctorFindings, a_loopback_address_is_wrong_beside_other_machines) {
  EXPECT_EQ(of(&Diagnosis::name, Texts{"127.0.1.1"}, 1ms, true), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::name, Texts{"127.0.1.1"}, 1ms, false), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::name, Texts{"192.0.2.1"}, 1ms, false), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::name, Texts{"192.0.2.1"}, 5s, false), Severity::kWarning);
}

TEST_F(DoctorFindings, voters_are_an_odd_number_on_machines_of_their_own) {
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1", "b:1", "c:1"}, false), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1"}, false), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1", "A:2", "c:1"}, false), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1", "b:1", "c:1", "d:1"}, false), Severity::kWarning);
}

TEST_F(DoctorFindings, two_voters_need_an_arbiter) {
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1", "b:1"}, false), Severity::kWarning);
  EXPECT_EQ(of(&Diagnosis::voters, Texts{"a:1", "b:1"}, true), Severity::kFine);
}

TEST_F(DoctorFindings, different_versions_are_named_with_their_owners) {
  using All = std::vector<NodeVersion>;
  EXPECT_EQ(of(&Diagnosis::versions, All{{"a", "2"}, {"b", "2"}}), Severity::kFine);
  EXPECT_EQ(of(&Diagnosis::versions, All{{"a", "2"}, {"b", "1"}, {"c", "2"}}), Severity::kWarning);
  EXPECT_EQ(newest().text, "1: b; 2: a, c");
}

}  // namespace
}  // namespace varve
