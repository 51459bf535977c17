@0xb7e2c94a1d5f8036;
# What a schema can tell `varve image get`, `diff` and `check` about the records of an image.
#
#   using import "/varve/rules.capnp".rules;
#   struct Run $rules(["key job", "job -> jobs", "never attempts = 0"]) { ... }

annotation rules @0xe93b6d07c4a1f258 (struct) :List(Text);
# key FIELD...         These fields tell a record from all others of its section.
# FIELD... -> SECTION  These fields hold the key of a record of that section.
# never EXPRESSION     No record fits this filter.
