/*
 * OpenDHT as a node, and load for it. `dht_opendht node [PORT...]` joins those nodes, prints
 * its own port, and answers each line of stdin with the number of its values.
 *
 * Every socket is bound to 127.0.0.1, and the network id is not that of the public DHT.
 */
extern "C" {
#include "bench.h"
#include "dht_load.h"
}

#include <opendht.h>

#include <future>
#include <iostream>

namespace
{

using namespace std::literals;
using Values = std::vector<std::shared_ptr<dht::Value>>;

constexpr dht::NetId NETWORK = 0xce11;
/* Its default is 4096 bits, which is slower. */
constexpr unsigned RSA_BITS = 2048;
/*
 * A signature does not cover the key. So the requests over UDP repeat a few signed values
 * under all keys, which saves minutes of signing. The node still checks each one.
 */
constexpr uint32_t SIGNED_VALUES = 64;

dht_load load;

dht::InfoHash key_of(uint32_t number)
{
	return dht::InfoHash::get("bench/" + std::to_string(number));
}

dht::Value value_of(uint32_t number)
{
	dht::Blob bytes(DHT_VALUE_BYTES);

	dht_value_make(bytes.data(), number);
	dht::Value value(std::move(bytes));
	value.id = 1;
	return value;
}

/* ---- A node ---- */

dht::SockAddr loopback(uint16_t port)
{
	dht::SockAddr address;

	address.setFamily(AF_INET);
	address.setAddress("127.0.0.1");
	address.setPort(port);
	return address;
}

void node_start(dht::DhtRunner &node, dht::DhtRunner::Config config, char **ports)
{
	dht::Config &own = config.dht_config.node_config;

	own.network = NETWORK;
	own.max_req_per_sec = own.max_peer_req_per_sec = -1;
	own.max_store_size = own.max_store_keys = -1;
	config.bind4 = loopback(0);
	node.run(config, {});
	for (; *ports; ports++) {
		std::promise<bool> answered;

		node.bootstrap(loopback(dht_port_parse(*ports)),
			       [&](bool ok) { answered.set_value(ok); });
		if (!answered.get_future().get())
			bench_die("the node at port %s does not answer", *ports);
	}
}

void node_run(char **ports)
{
	dht::DhtRunner node;

	node_start(node, {}, ports);
	std::cout << node.getBoundPort() << std::endl;
	for (std::string line; std::getline(std::cin, line);)
		std::cout << node.getStoreSize().second << std::endl;
}

/* ---- Packets ---- */

dht::InfoHash own_id;
std::vector<dht::InfoHash> keys;
std::vector<dht::Blob> signed_values;
dht::Blob token;

uint32_t value_number(uint32_t i)
{
	return load.is_signed ? (load.first + i) % SIGNED_VALUES : load.first + i;
}

size_t request_encode(uint8_t *out, uint32_t i, bool is_put)
{
	static msgpack::sbuffer buffer;
	msgpack::packer<msgpack::sbuffer> packer(&buffer);

	buffer.clear();
	packer.pack_map(5).pack("a"sv).pack_map(is_put ? 4 : 2);
	packer.pack("id"sv).pack(own_id).pack("h"sv).pack(keys[i]);
	if (is_put) {
		packer.pack("token"sv).pack(token).pack("values"sv).pack_array(1);
		if (load.is_signed) {
			const dht::Blob &packed = signed_values[value_number(i)];

			buffer.write(reinterpret_cast<const char *>(packed.data()),
				     packed.size());
		} else {
			packer.pack(value_of(value_number(i)));
		}
	}
	packer.pack("q"sv).pack(is_put ? "put"sv : "get"sv);
	packer.pack("t"sv).pack(i + 1).pack("y"sv).pack("q"sv).pack("n"sv).pack(NETWORK);
	memcpy(out, buffer.data(), buffer.size());
	return buffer.size();
}

const msgpack::object *field_find(const msgpack::object &map, std::string_view name)
{
	if (map.type == msgpack::type::MAP)
		for (const msgpack::object_kv &pair : map.via.map)
			if (pair.key.as<std::string_view>() == name)
				return &pair.val;
	return nullptr;
}

const msgpack::object &field(const msgpack::object &map, std::string_view name)
{
	const msgpack::object *found = field_find(map, name);

	if (!found)
		bench_die("a reply has no field '%s'", std::string(name).c_str());
	return *found;
}

/* Parsing a whole dht::Value would import its RSA key, and slow the client down. */
void value_check(const msgpack::object &value, uint32_t i)
{
	dht::Blob data = dht::unpackBlob(field(field(field(value, "dat"), "body"), "data"));

	dht_value_check(data.data(), data.size(), value_number(i));
}

/* A signed value has over 600 bytes. So it follows its reply, in a packet of its own. */
void part_check(const msgpack::object &parts, uint32_t i)
{
	auto by_index = parts.as<std::map<unsigned, msgpack::object>>();
	auto bytes = field(by_index.at(0), "d").as<std::string_view>();

	value_check(*msgpack::unpack(bytes.data(), bytes.size()), i);
}

dht_answer reply_decode(const uint8_t *bytes, size_t len, uint32_t *ret_i)
{
	auto message = msgpack::unpack(reinterpret_cast<const char *>(bytes), len);
	auto type = field(*message, "y").as<std::string_view>();

	if (type == "q")
		return DHT_OTHER;
	*ret_i = field(*message, "t").as<uint32_t>() - 1;
	if (type == "p") {
		part_check(field(*message, "p"), *ret_i);
		return DHT_DONE;
	}
	const msgpack::object &reply = field(*message, "r");

	if (load.op == DHT_PUT && token.empty()) {
		token = dht::unpackBlob(field(reply, "token"));
		return DHT_DONE;
	}
	if (load.op == DHT_PUT)
		return field_find(reply, "vid") ? DHT_DONE : DHT_OTHER;
	auto values = field(reply, "values").as<std::vector<msgpack::object>>();

	if (values.at(0).type == msgpack::type::POSITIVE_INTEGER)
		return DHT_OTHER;
	value_check(values[0], *ret_i);
	return DHT_DONE;
}

void wire_run()
{
	const dht_wire get = { [](uint8_t *out, uint32_t i) {
				      return request_encode(out, i, false);
			      },
			       reply_decode };
	const dht_wire put = { [](uint8_t *out, uint32_t i) {
				      return request_encode(out, i, true);
			      },
			       reply_decode };

	own_id = dht::InfoHash::get("client");
	for (uint32_t i = 0; i < load.count; i++)
		keys.push_back(key_of(load.first + i));
	if (load.op == DHT_PUT && load.is_signed) {
		auto key = dht::crypto::PrivateKey::generate(RSA_BITS);

		for (uint32_t number = 0; number < SIGNED_VALUES; number++) {
			dht::Value value = value_of(number);

			value.sign(key);
			signed_values.push_back(value.getPacked());
		}
	}
	if (load.op == DHT_PUT) /* One token is good for all keys. */
		dht_wire_run(&load, &get, 1);
	dht_load_begin();
	dht_wire_run(&load, load.op == DHT_PUT ? &put : &get, load.count);
	dht_load_end(&load);
}

/* ---- Calls ---- */

/* Each operation starts the next one. All callbacks run on the node's thread. */
class Clients
{
      public:
	void run()
	{
		dht::DhtRunner::Config config;

		/* With one id for all runs, the other nodes never wait for a dead client. */
		config.dht_config.node_config.node_id = dht::InfoHash::get("client");
		if (load.op == DHT_PUT && load.is_signed)
			config.dht_config.id =
				dht::crypto::generateIdentity("bench", {}, RSA_BITS);
		node_start(node, config, load.ports);
		(void)node.get(dht::InfoHash::get("warm-up")).get();
		dht_load_begin();
		for (uint32_t i = 0; i < load.in_flight; i++)
			start();
		if (ended.get_future().wait_for(5min) != std::future_status::ready)
			bench_die("the operations do not end");
		dht_load_end(&load);
	}

      private:
	void start()
	{
		uint32_t i = started++;

		if (i < load.count)
			load.op == DHT_PUT ? put(load.first + i) : get(load.first + i);
	}

	void finish(uint64_t began_ns)
	{
		dht_load_count(began_ns);
		if (++finished == load.count)
			ended.set_value();
		start();
	}

	void put(uint32_t number)
	{
		dht::DoneCallbackSimple on_done = [=, began_ns = bench_now_ns()](bool ok) {
			if (!ok)
				bench_die("the put of value %u has failed", number);
			finish(began_ns);
		};

		if (load.is_signed)
			node.putSigned(key_of(number), value_of(number), on_done);
		else
			node.put(key_of(number), value_of(number), on_done);
	}

	void get(uint32_t number)
	{
		uint64_t began_ns = bench_now_ns();
		auto is_found = std::make_shared<bool>(false);
		dht::GetCallback on_values = [=](const Values &values) {
			for (const auto &value : values)
				dht_value_check(value->data.data(), value->data.size(),
						number);
			if (!std::exchange(*is_found, true) && load.op == DHT_GET)
				finish(began_ns);
			return load.op == DHT_GET_ALL;
		};
		dht::DoneCallbackSimple on_done = [=](bool) {
			if (!*is_found)
				bench_die("value %u is missing", number);
			if (load.op == DHT_GET_ALL)
				finish(began_ns);
		};

		node.get(key_of(number), on_values, on_done);
	}

	std::atomic<uint32_t> started{ 0 };
	uint32_t finished = 0;
	std::promise<void> ended;
	dht::DhtRunner node; /* the last member, so that its thread ends first */
};

} // namespace

int main(int argc, char **argv)
{
	if (argc > 1 && argv[1] == "node"sv) {
		node_run(argv + 2);
		return 0;
	}
	load = dht_load_parse("opendht", argc, argv);
	if (load.is_wire)
		wire_run();
	else
		Clients().run();
	return 0;
}
