varve_schema(journal wire.capnp)

varve_library(journal
  SOURCES *.cc admin/*.cc heartbeats/*.cc kinds/*.cc local/*.cc node/*.cc node/copy/*.cc
          node/lease/*.cc node/upkeep/*.cc open/*.cc quorum/*.cc quorum/election/*.cc
          quorum/reader/*.cc quorum/rules/*.cc quorum/status/*.cc quorum/writer/*.cc shared/*.cc
          stored/*.cc view/*.cc wire/*.cc
  LINKS varve_editlog varve_fsimage varve_journal_schema varve_store)
