#include "library/rm/documents.h"

#include <capnp/message.h>

#include "rm/rm.capnp.h"
#include "varve/capnp.h"

namespace varve {

std::string document_transaction(std::string_view name, std::string_view summary,
                                 std::string_view original) {
  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<schema::rm::Transaction>();
  auto document = transaction.initOperations(1)[0].initStoreDocument();
  document.setName(kj::heapString(name.data(), name.size()));
  document.setSummary(kj::heapString(summary.data(), summary.size()));
  document.setOriginal(kj::arrayPtr(original.data(), original.size()).asBytes());
  const kj::Array<capnp::word> words = capnp::canonicalize(transaction.asReader());
  return {words.asChars().begin(), words.asChars().size()};
}

std::string original_of_document(const RmView& view, const std::string& name) {
  const auto record = view.documents.find(name);
  if (!record) return "";
  MessageView message(*record);
  const auto original = message.root<schema::rm::Document>().getOriginal().asChars();
  return {original.begin(), original.size()};
}

}  // namespace varve
