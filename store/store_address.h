// Reads the addresses of stores. No error text repeats a part of an address that may be a key.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "varve/store.h"

namespace varve {

struct ArchivedStoreAddress {
  StoreAddress store;
  std::optional<StoreAddress> archive;
};

// True for zk://, s3://, hdfs:// and store://.
bool has_store_scheme(std::string_view text);

// Also takes a directory: /PATH or file:///PATH. Errors: kInvalidArgument.
Result<StoreAddress> parse_store_address(std::string_view text);

// The same with the option archive=ADDRESS. Options behind the archive's own '?' are the archive's.
Result<ArchivedStoreAddress> parse_archived_store_address(std::string_view text);

// For an address that a journal has stored. Varve 0.9.0 took the options of a directory for a part
// of its name.
Result<StoreAddress> parse_recorded_store_address(std::string_view text);

// Where the options of a directory's address begin: at a '?' in the last part of the path, or in a
// part with a '=' behind that '?'. npos: it has no options.
std::size_t start_of_options(std::string_view path);

// For messages about NAME=VALUE: `the option "NAME"`, or "an option" if the name may be a key.
std::string title_of_option(std::string_view option);

StoreAddress directory_address(std::string path);

// For messages about a text that is no valid address: leaves out a login and all options.
std::string without_keys(std::string_view text);

}  // namespace varve
