// Varies the data and the program, and not the faults. Each transaction is refused before the log,
// or each way to the state gives that of a plain model. VARVE_FIRST_SEED=N repeats a case.
#include <gtest/gtest.h>
#include <kj/encoding.h>

#include <nlohmann/json.hpp>

#include <fstream>

#include "library/http/api_codec.h"
#include "library/records/canonical_form.h"
#include "tests/library/any_data/generator.h"
#include "tests/library/any_data/model.h"
#include "tests/library/any_data/site.h"
#include "tests/support/first_seed.h"
#include "tools/view/xml_sink.h"

namespace varve::any_data {

using Json = nlohmann::json;

namespace {

using namespace std::chrono_literals;

void demand(bool holds, const std::string& or_else) {
  if (!holds) throw std::runtime_error(or_else);
}

bool shows(const Json& json, const capnp::DynamicValue::Reader& value, capnp::Type type);

bool shows_fields(const Json& json, capnp::DynamicStruct::Reader owner) {
  bool all = json.is_object();
  for (const auto field : owner.getSchema().getFields())
    if (owner.has(field))
      all = all &&
            shows(json.at(field.getProto().getName().cStr()), owner.get(field), field.getType());
  return all;
}

bool shows(const Json& json, const capnp::DynamicValue::Reader& value, capnp::Type type) {
  if (type.isStruct()) return shows_fields(json, value.as<capnp::DynamicStruct>());
  if (type.isList()) {
    const auto list = value.as<capnp::DynamicList>();
    bool all = json.size() == list.size();
    for (unsigned i = 0; all && i < list.size(); ++i)
      all = shows(json.at(i), list[i], list.getSchema().getElementType());
    return all;
  }
  if (type.isVoid()) return json.is_null();
  if (type.isAnyPointer()) return json.is_string();
  const std::string text = json.is_string() ? json.get<std::string>() : json.dump();
  if (type.isData()) return text == kj::encodeHex(value.as<capnp::Data>()).cStr();
  if (type.isText()) {
    const Json own = detail::whole_text(value.as<capnp::Text>());
    const bool is_utf8 =
        own == Json::parse(own.dump(-1, ' ', false, Json::error_handler_t::replace));
    return is_utf8 ? json == own : text.find("\uFFFD") != std::string::npos;
  }
  if (!type.isFloat32() && !type.isFloat64()) return text == kj::str(value).cStr();
  const double shown =
      type.isFloat32() ? std::strtof(text.c_str(), nullptr) : std::strtod(text.c_str(), nullptr);
  return std::isnan(shown) ? std::isnan(value.as<double>()) : shown == value.as<double>();
}

// What a program reads. A pointer that is set to its declared default equals one that is not set.
bool reads_alike(const capnp::DynamicValue::Reader& one, const capnp::DynamicValue::Reader& other) {
  using Value = capnp::DynamicValue;
  bool all = true;
  if (one.getType() == Value::STRUCT) {
    const auto left = one.as<capnp::DynamicStruct>();
    const auto right = other.as<capnp::DynamicStruct>();
    for (const auto field : left.getSchema().getFields()) {
      const auto about = field.getProto();
      const bool has_default = about.isSlot() && about.getSlot().getHadExplicitDefault();
      if (!has_default && left.has(field) != right.has(field)) return false;
      if (has_default || left.has(field))
        all = all && reads_alike(left.get(field), right.get(field));
    }
    return all;
  }
  if (one.getType() == Value::LIST) {
    const auto left = one.as<capnp::DynamicList>();
    const auto right = other.as<capnp::DynamicList>();
    all = left.size() == right.size();
    for (unsigned i = 0; all && i < left.size(); ++i) all = reads_alike(left[i], right[i]);
    return all;
  }
  if (one.getType() == Value::ANY_POINTER)
    return one.as<capnp::AnyPointer>().equals(other.as<capnp::AnyPointer>()) ==
           capnp::Equality::EQUAL;
  return kj::str(one) == kj::str(other);
}

// tests/library/http/public_tools.py reads the file: the document, and then one answer on each
// line.
void keep_sample(const ApiCodec& codec, const std::string& answer) {
  static const char* const path = std::getenv("VARVE_ANSWERS");  // NOLINT(concurrency-mt-unsafe)
  if (path == nullptr) return;
  static std::ofstream file = std::ofstream(path) << codec.open_api();
  file << answer;
}

void check_json_answer(const std::string& record) {
  static const ApiCodec codec =
      ApiCodec::of({schema_of<Record>(), Program().query_schema(), {}}).value();
  const ApiResponse response = codec.encode(ApiRoute::kQuery, Answer{TxId{1}, {0, record}});
  const std::vector<std::byte> aligned(as_bytes(record).begin(), as_bytes(record).end());
  MessageView message(aligned);
  const Json answer = Json::parse(response.body).at("answer");
  demand(shows_fields(answer, message.root<Record>()),
         "the JSON differs: " + response.body.substr(0, 1000));
  if (!defect_of_form(aligned).empty()) return;  // apply() has made it deeper than any request
  keep_sample(codec, response.body);
  const Result<ApiRequest> back = codec.decode({.body = answer.dump()});
  demand(back.has_value(), back ? "" : "the answer is refused: " + back.error().text());
  const std::vector<std::byte> written(as_bytes(back->bytes).begin(), as_bytes(back->bytes).end());
  demand(reads_alike(message.root<Record>(), MessageView(written).root<Record>()),
         "the record changes when it is written back: " + response.body.substr(0, 1000));
}

class Case {
 public:
  explicit Case(std::uint64_t seed) : draw_(seed), site_(seed) {}

  void run() {
    live();
    must(site_.restore("/backup"));
    Program reused(overrides_);
    open_and_compare(reused, "a restored backup");
    open_and_compare(reused, "a second load of the image");
    const std::string image = in_any_format(site_.exported("image", "/rm/images"));
    const std::string log = in_any_format(site_.exported("log", "/rm/journal"));
    site_.remove_files("/rm/images");
    site_.import_into("/rm/images", "image", image);
    open_and_compare(reused, "an imported image");
    site_.remove_files("/rm/images");
    site_.remove_files("/rm/journal");
    site_.import_into("/rm/journal", "log", log);
    open_and_compare(reused, "the replay of an imported log");
    const Contents all = model_.contents();
    for (const std::string& record : all.at("ids")) check_json_answer(record);
  }

 private:
  void live() {
    Program leading(overrides_);
    Program following(overrides_);
    const auto leader = site_.leader(leading);
    const auto standby = site_.follower(following);
    Reply watched{UINT64_MAX, ""};
    SimWatches watches(standby->machine().clock(), standby->replica().changes());
    watches.add(MessageBytes(Nothing::Reader()),
                [&](const Result<Answer>& answer) { watched = answer.value().reply; });
    const unsigned steps = 1 + draw_.below(draw_.below(30) == 0 ? 150 : 16);
    const unsigned image_at = draw_.below(steps);
    for (unsigned step = 0; step < steps; ++step) {
      submit(*leader, leading);
      if (step == image_at) must(site_.checkpoint(*leader));
    }
    site_.world().run_for(200ms);
    compare(leading, "the leader");
    compare(following, "the standby");
    const Reply answer = model_.answer();
    demand(watched.code == answer.code && watched.data == answer.data, "the watch differs");
    site_.back_up();
  }

  void submit(SimServer& leader, const Program& state) {
    const MessageBytes message = draw_.operation();
    if (!state.validate(message.bytes())) {
      demand(!is_plainly_canonical(message), "a message within the limits is refused");
      return;
    }
    if (message.bytes().size() > leader.options.transaction_bytes_max) return;
    const Result<Committed> done = site_.commit(leader, message);
    if (const std::optional<Reply> reply = model_.apply(message.root<Operation>())) {
      must(done);
      demand(done->reply.code == reply->code && done->reply.data == reply->data,
             fmt::format("the reply is {}, not {}", done->reply.data, reply->data));
    } else {
      demand(!done && done.error().cause() == ErrorCause::kSkipped, "a bug is not skipped");
    }
    for (int i = 0; i < 100 && state.timers.size() != model_.timer_keys().size(); ++i)
      site_.world().run_for(50ms);
  }

  std::string in_any_format(const std::string& json) {
    if (draw_.below(4) > 0) return json;
    StringSink text;
    XmlSink xml(text);
    xml.write(json);
    xml.finish();
    return text.text();
  }

  void open_and_compare(Program& state, const std::string& way) {
    must(site_.world().wait(site_.open_restored(state)->replica().close()));
    demand(!site_.world().log_contains("cannot be used"), way + " has passed an image over");
    compare(state, way);
  }

  void compare(const Program& state, const std::string& way) const {
    const Contents found = state.contents(model_.timer_keys());
    for (const auto& [name, expected] : model_.contents())
      demand(found.at(name) == expected, fmt::format("{} differs in {}", way, name));
  }

  Generator draw_;
  const Overrides overrides_{static_cast<BaseCall>(draw_.below(3)),
                             static_cast<BaseCall>(draw_.below(3)), draw_.below(2) == 0};
  Model model_{overrides_.has_root};
  Site site_;
};

void run_cases(std::uint64_t count) {
  for (std::uint64_t seed = first_seed(); seed < first_seed() + count; ++seed)
    ASSERT_NO_THROW(Case(seed).run()) << "seed " << seed;
}

// Without a cluster a case is quick. Half of the transactions meet a view, which keeps old records.
void run_maps_alone(std::uint64_t seed) {
  Generator draw(seed);
  Model model(false);
  Program state;
  std::shared_ptr<const StateView> view;
  for (unsigned left = 1 + draw.below(8); left > 0; --left) {
    const MessageBytes message = draw.transaction_of_steps();
    if (draw.below(2) == 0) view = state.freeze();
    const std::optional<Reply> expected = model.apply(message.root<Operation>());
    std::optional<Reply> reply;
    const bool has_thrown = kj::runCatchingExceptions([&] {
                              reply =
                                  static_cast<StateMachine&>(state).apply(TxId{1}, message.bytes());
                            }) != nullptr;
    demand(has_thrown == !expected, "only the program or only the model has thrown");
    demand(has_thrown || (reply->code == expected->code && reply->data == expected->data),
           "the replies differ");
  }
  const Contents found = state.contents(model.timer_keys());
  for (const auto& [name, expected] : model.contents())
    demand(found.at(name) == expected, name + " differs");
}

TEST(AnyData, R150_undo_and_loops_agree_with_the_model) {
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 1000; ++seed)
    ASSERT_NO_THROW(run_maps_alone(seed)) << "seed " << seed;
}

TEST(AnyData, many_seeds_of_undo_and_loops) {
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 20'000; ++seed)
    ASSERT_NO_THROW(run_maps_alone(seed)) << "seed " << seed;
}

TEST(AnyData, gives_one_state_in_each_way) {
  run_cases(100);
}

TEST(AnyData, R154_a_restore_that_ends_before_a_skip_finishes_that_skip) {
  const auto put = [](std::int64_t id, Operation::Ending ending) {
    return make_message<Operation>([&](Operation::Builder made) {
      made.initRecord().setId(id);
      made.setEnding(ending);
    });
  };
  Site site(1);
  Program state;
  auto leader = site.leader(state);
  ASSERT_TRUE(site.commit(*leader, put(1, Operation::Ending::NONE)));
  ASSERT_FALSE(site.commit(*leader, put(2, Operation::Ending::BUG)));
  const TxId bug = leader->replica().core().status().skips.last_txid;
  site.world().run_for(200ms);
  site.back_up();
  leader = nullptr;
  must(site.restore("/backup", bug));
  Program restored;
  must(site.world().wait(site.open_restored(restored)->replica().close()));
  EXPECT_EQ(restored.ids.size(), 1U);
}

TEST(AnyData, many_seeds) {
  run_cases(2000);
}

}  // namespace
}  // namespace varve::any_data
