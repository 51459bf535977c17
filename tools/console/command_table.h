// What --help says about a command beside its options: the task that it belongs to, and an example.
// The man pages show the examples too. A test walks all commands, and fails for one without an
// example, or with an example that has an unknown option.
#pragma once

#include <string_view>

namespace varve {

struct CommandTask {
  std::string_view heading;
  std::string_view commands;  // each with a space before and behind it
};

// `varve --help` lists its commands under these headings.
inline constexpr CommandTask kCommandTasks[] = {
    {"Look at edit logs and images", " log image "},
    {"Look at the live state", " state "},
    {"Look at the past", " explain replay report serve "},
    {"Operate journals and replicas", " journal ha "},
    {"Send requests", " submit query call "},
    {"Set up and check", " cluster doctor "},
    {"Back up, repair and migrate", " recover backup restore rm "},
    {"Try and measure", " demo bench "},
    {"Get help", " manual completion "},
};

// Each line begins with the words of its command. A group of commands shows its first line.
// `submit` and `query` explain their input in their own help, and have their examples there.
inline constexpr std::string_view kCommandExamples[] = {
    "log cat /var/lib/rm/journal --from 100 --to 200",
    "log stat /var/lib/rm/journal --brief",
    "log verify /var/lib/rm/journal",
    "log diff /var/lib/rm/journal /mnt/backup/rm",
    "log grep -i anna /var/lib/rm/journal",
    "log follow quorum://h1:8485,h2:8485,h3:8485/main --json",
    "log export /var/lib/rm/journal --xml -o log.xml",
    "log import log.xml new-journal",

    "image cat /var/lib/rm/images --where 'user = anna'",
    "image stat /var/lib/rm/images",
    "image verify /var/lib/rm/images",
    "image diff /var/lib/rm/images /mnt/backup/rm",
    "image get jobs/7 /var/lib/scheduler/images",
    "image delimited applications /var/lib/rm/images --delimiter ,",
    "image distribution applications /var/lib/rm/images --by user",
    "image check /var/lib/rm/images",
    "image export /var/lib/rm/images -o image.json",
    "image import image.json new-images",

    "state list --profile cluster/profile.toml",
    "state get --profile cluster/profile.toml jobs 17",
    "state cat --profile cluster/profile.toml jobs",
    "state follow --profile cluster/profile.toml jobs workers",

    "explain application_1772352000000_0001 /var/lib/rm/journal",
    "replay /var/lib/rm/journal --to 2026-03-01T08:00 -o past",
    "report /var/lib/rm/journal -o report.html",
    "serve /var/lib/rm/journal --port 8080",

    "journal status quorum://h1:8485,h2:8485,h3:8485/main",
    "journal format quorum://h1:8485,h2:8485,h3:8485/main",
    "journal follow --profile cluster/profile.toml --from 100",
    "journal fetch quorum://h1:8485,h2:8485,h3:8485/main copy",
    "journal fence --profile cluster/profile.toml",
    "journal close quorum://h1:8485,h2:8485,h3:8485/old --remove",
    "journal add --profile cluster/profile.toml h4:8485",
    "journal remove --profile cluster/profile.toml h1:8485",
    "journal replace --profile cluster/profile.toml h1:8485 h4:8485",
    "journal check s3://bucket/main",

    "ha status --profile cluster/profile.toml",
    "ha transfer --profile cluster/profile.toml --to h2",
    "ha pause --profile cluster/profile.toml --for 10m",
    "ha resume --profile cluster/profile.toml",
    "ha set --profile cluster/profile.toml --election-timeout 2s",
    "ha wait-active --profile cluster/profile.toml --timeout 30s",
    "ha safe-to-stop quorum://h1:8485,h2:8485,h3:8485/main h1",
    "ha finalize-upgrade --profile cluster/profile.toml",
    "ha checkpoint --profile cluster/profile.toml",
    "ha skip quorum://h1:8485,h2:8485,h3:8485/main 4711",

    "cluster init h1 h2 h3",
    "cluster add h4",
    "cluster client billing --read",
    "cluster remove billing",
    "cluster renew h1",
    "cluster revoke billing",
    "cluster change-ca",
    "cluster edit --config /etc/varve/journalnode.toml --reader billing",
    "doctor --profile cluster/profile.toml",

    "recover /var/lib/rm/journal --copy-from /mnt/backup/rm --dry-run",
    "backup --profile cluster/profile.toml /mnt/backup/main --follow",
    "restore /mnt/backup/rm /var/lib/rm/journal",
    "rm import --from-leveldb /var/lib/yarn/rmstore --dry-run",
    "rm export --to-leveldb /var/lib/yarn/rmstore",

    "demo --embedded --keep /tmp/d",
    "bench log append --dir /data/bench --payload 1KiB --inflight 64",
    "bench log replay --dir /data/bench --transactions 1000000",
    "bench image save --dir /data/bench --applications 100000",
    "bench image load --dir /data/bench --applications 100000",
    "bench cluster --dir /data/bench --nodes 3 --seconds 10",
    "bench takeover --dir /data/bench --kills 5",
    "bench failover --dir /data/bench --kills 5",
    "bench replica --dir /data/bench --transfers 5",
    "bench store --dir /data/bench --server zk",
    "bench submit --dir /data/bench --inflight 64",
    "bench chaos --dir /data/bench --seconds 60 --seed 1",
    "bench checkpoint --dir /data/bench --applications 100000",
    "bench memory --dir /data/bench --applications 100000",

    "manual log",
    "completion bash",
};

}  // namespace varve
