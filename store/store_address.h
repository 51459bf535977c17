// Reads the addresses of stores. No error text repeats a part of an address that may be a key.
#pragma once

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

StoreAddress directory_address(std::string path);

// For messages about a text that is no valid address: leaves out a login and all options.
std::string without_keys(std::string_view text);

}  // namespace varve
