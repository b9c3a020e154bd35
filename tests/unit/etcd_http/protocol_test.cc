// HTTP/1, HTTP/2 and the framing of messages, without sockets.
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "base/random.h"
#include "etcd/http/framing.h"
#include "etcd/http/http.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using namespace std::string_literals;

// Answers with the body, once that is whole.
struct Echo final : Receiver {
    Echo(RequestHead given, Responder& to) : head(std::move(given)), responder(&to) {}
    void receive(std::string_view piece) override { body += piece; }
    void end_of_body() override {
        ASSERT_NE(responder, nullptr);
        if (head.target != "/later") responder->respond(200, Content::text, "<" + body + ">");
    }
    [[nodiscard]] bool wants_more() const override { return head.target != "/full"; }
    [[nodiscard]] std::size_t granted_bytes() const override {
        return granted - std::min(granted, body.size());
    }
    void drained() override { ++drains; }
    void detach() override { responder = nullptr; }

    RequestHead head;
    Responder* responder;
    std::string body;
    std::size_t granted = 0;  // the size of the body, once that has its turn
    int drains = 0;
};

struct Peer {
    explicit Peer(std::unique_ptr<Protocol> (*make)(Host), const Quota* memory = nullptr)
        : protocol(make({.route =
                             [this](RequestHead head, Responder& responder) {
                                 return requests.emplace_back(
                                     std::make_shared<Echo>(std::move(head), responder));
                             },
                         .wake = [this] { ++wakes; },
                         .requests = memory,
                         .unsent = memory,
                         .holds_back = [this] { return holds_back; },
                         .drops = [](const RequestHead& head) { return head.target == "/drop"; }})) {}

    // Returns all that the server then has to say.
    std::string send(std::string_view bytes, std::size_t piece = 1 << 20) {
        std::string all;
        for (std::size_t at = 0; at <= bytes.size(); at += piece) {
            protocol->consume(bytes.substr(at, piece));
            for (std::string out = "-"; !out.empty(); all += out) {
                out.clear();
                protocol->produce(out, 1 << 16);
            }
        }
        return all;
    }

    bool holds_back = false;
    int wakes = 0;
    std::vector<std::shared_ptr<Echo>> requests;
    std::unique_ptr<Protocol> protocol;
};

TEST(RequestHeads, OtherMethodsAreNeitherGetNorPost) {
    for (const std::string_view method : {"GET", "POST", "PUT", "HEAD", "post"}) {
        RequestHead head;
        head.add_field(":method", method);
        EXPECT_EQ(head.is_get, method == "GET") << method;
        EXPECT_EQ(head.is_post, method == "POST") << method;
    }
}

const std::string two_requests =
    "POST /a HTTP/1.1\r\nAuthorization: Bearer t\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\none"
    "\r\nPOST /b HTTP/1.1\nTransfer-Encoding: Chunked\n\n1;x=y\r\nt\r\n2\r\nwo\r\n0\r\nTrailer: 1\r\n\r\n";

TEST(Http1, AnswersRequestsInOrderHoweverTheyAreCut) {
    const std::string whole = Peer(make_http1).send(two_requests);
    EXPECT_THAT(whole, testing::MatchesRegex("HTTP/1.1 100 Continue.*200 OK.*<one>HTTP/1.1 200 OK.*<two>"));
    for (std::size_t piece = 1; piece < two_requests.size(); ++piece) {
        Peer peer(make_http1);
        EXPECT_EQ(peer.send(two_requests, piece), whole) << piece;
        EXPECT_EQ(peer.requests.at(0)->head.token, "t");
        EXPECT_FALSE(peer.protocol->is_over());
    }
}

// Beast's assertions are active in builds without NDEBUG.
TEST(Http1, TakesTheLastChunkByteByByte) {
    const std::string head = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
    for (const char* last : {"0\r\n\r\n", "00\r\n\r\n", "0;x\r\n\r\n", "0\r\nTrailer: 1\r\n\r\n"}) {
        EXPECT_THAT(Peer(make_http1).send(head + last, 1), testing::EndsWith("<>")) << last;
        EXPECT_THAT(Peer(make_http1).send(head + "01\r\n0\r\n" + last, 1), testing::EndsWith("<0>")) << last;
    }
}

TEST(Http1, ClosesWhereTheNextRequestCannotBeFound) {
    const std::string post = "POST / HTTP/1.1\r\n", chunked = post + "Transfer-Encoding: chunked\r\n";
    for (const std::string& request :
         {"\x16\x03\x01\n"s, post + "Content-Length: -1\r\n",
          post + "Content-Length: 1\r\nContent-Length: 2\r\n", post + "Content-Length : 1\r\n",
          post + "Content-Length: 99999999999999999999\r\n", chunked + "Content-Length: 1\r\n\r\n",
          chunked + "\r\nx\r\n", chunked + "\r\n1\r\nab\r\n", post + "X: " + std::string(17'000, 'x')}) {
        Peer peer(make_http1);
        const std::string response = peer.send(request + "\r\nGET / HTTP/1.1\r\n\r\n");
        EXPECT_THAT(response, StartsWith("HTTP/1.1 4")) << request;
        EXPECT_THAT(response, Not(HasSubstr("200 OK")));
        EXPECT_TRUE(peer.protocol->is_over());
    }
}

TEST(Http1, JoinsWritesIntoAChunkAndClosesWithinOneToAbort) {
    Peer peer(make_http1);
    peer.send("GET /later HTTP/1.1\r\n\r\n");
    Responder& response = *peer.requests.at(0)->responder;
    response.begin(Content::json);
    response.join_writes(3);
    for (const char* piece : {"a", "bc", "d"})
        response.write(piece);
    response.join_writes(2);
    response.write("e");
    response.abort();
    EXPECT_THAT(peer.send(""), testing::EndsWith("\r\n3\r\nabc\r\n1\r\nd\r\n2\r\ne"));
    EXPECT_TRUE(peer.protocol->is_over());
}

TEST(Http1, SendsNoChunksToAClientOfVersion10) {
    Peer peer(make_http1);
    EXPECT_EQ(peer.send("GET /later HTTP/1.0\r\n\r\n"), "");
    Responder& response = *peer.requests.at(0)->responder;
    response.begin(Content::json);
    response.join_writes(3);
    for (const char* piece : {"a", "bc", "d"})
        response.write(piece);
    response.end({});
    EXPECT_THAT(peer.send(""), testing::AllOf(Not(HasSubstr("chunked")), testing::EndsWith("\r\n\r\nabcd")));
    EXPECT_TRUE(peer.protocol->is_over());
}

TEST(Http1, StopsReadingForAReceiverThatIsFull) {
    Peer peer(make_http1);
    EXPECT_EQ(peer.send("POST /full HTTP/1.1\r\nContent-Length: 999999\r\n\r\n" + std::string(70'000, 'x')),
              "");
    EXPECT_FALSE(peer.protocol->wants_input(false));
    EXPECT_EQ(peer.requests.at(0)->body, "");
}

TEST(Http1, NotifiesACongestedStreamWhenAllIsSent) {
    Peer peer(make_http1);
    peer.send("POST /later HTTP/1.1\r\n\r\n");
    Echo& echo = *peer.requests.at(0);
    echo.responder->begin(Content::json);
    EXPECT_FALSE(echo.responder->is_congested());
    echo.responder->write(std::string(stream_unsent_max, 'x'));
    EXPECT_TRUE(echo.responder->is_congested());
    EXPECT_THAT(peer.send(""), HasSubstr("\r\n\r\n100000\r\nxxx"));
    EXPECT_EQ(echo.drains, 1);
    peer.protocol.reset();
    EXPECT_EQ(echo.responder, nullptr);
}

enum FrameType : char {
    data = 0,
    headers = 1,
    reset = 3,
    settings = 4,
    go_away = 7,
    window_update = 8,
    continuation = 9
};

std::string frame(FrameType type, char flags, char stream, const std::string& payload) {
    return std::string{0,
                       static_cast<char>(payload.size() >> 8),
                       static_cast<char>(payload.size()),
                       type,
                       flags,
                       0,
                       0,
                       0,
                       stream} +
           payload;
}

std::string open_stream(char stream, const std::string& path) {
    return frame(headers, 4, stream, "\x83\x04"s + static_cast<char>(path.size()) + path);
}

std::string number(std::uint32_t value) {
    std::string bytes(4, '\0');
    wire::store_big_endian(bytes.data(), value);
    return bytes;
}

const std::string acknowledgement = frame(settings, 1, 0, "");
const std::string preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings, 0, 0, "");
const std::string two_streams = preface + open_stream(1, "/later") + open_stream(3, "/b") +
                                open_stream(5, "/drop") + frame(data, 0, 5, "x") + frame(data, 1, 1, "one") +
                                frame(data, 1, 3, "two") + frame(reset, 0, 1, "\0\0\0\x08"s);

TEST(Http2, ServesStreamsSideBySide) {
    Peer peer(make_http2);
    EXPECT_THAT(peer.send(two_streams, 7), HasSubstr(frame(data, 1, 3, "<two>")));
    EXPECT_EQ(peer.requests.at(0)->body, "one");
    EXPECT_EQ(peer.requests.at(0)->responder, nullptr);
}

TEST(Http2, OpensTheWindowOnlyForAReceiverThatWantsMore) {
    Peer peer(make_http2);
    std::string bytes = preface + open_stream(1, "/full") + open_stream(3, "/b");
    for (int i = 0; i < 3; ++i)
        bytes += frame(data, 0, 1, std::string(16'000, 'x')) + frame(data, 0, 3, std::string(16'000, 'x'));
    const std::string said = peer.send(bytes), increment = "\0\0\xbb\x80"s;
    EXPECT_THAT(said, HasSubstr(frame(window_update, 0, 3, increment)));
    EXPECT_THAT(said, Not(HasSubstr(frame(window_update, 0, 1, increment))));
}

TEST(Http2, HoldsBackNewRequestsAndGrantsAMessageWhole) {
    Peer peer(make_http2);
    peer.send(preface + acknowledgement + open_stream(1, "/b") + frame(data, 0, 1, std::string(5000, 'x')));
    peer.holds_back = true;
    EXPECT_EQ(peer.send(""),
              frame(settings, 0, 0, "\0\4"s + number(1024)) + frame(window_update, 0, 1, number(5000)));

    Echo& echo = *peer.requests.at(0);
    echo.granted = 20'000;
    echo.responder->resume_reading();
    EXPECT_EQ(peer.send(acknowledgement), frame(window_update, 0, 1, number(15'000)));
    EXPECT_EQ(peer.send(frame(data, 0, 1, std::string(15'000, 'x'))), "")
        << "the window must not stay larger";
    EXPECT_EQ(peer.send(frame(data, 0, 1, std::string(600, 'x'))), frame(window_update, 0, 1, number(600)));

    peer.holds_back = false;
    EXPECT_EQ(peer.send(""), frame(settings, 0, 0, "\0\4"s + number(2 << 20)));
}

TEST(Http2, WakesUpAndOpensTheWindowOnlyForAnUnfinishedRequest) {
    Peer peer(make_http2);
    peer.send(preface + acknowledgement + open_stream(1, "/later") + open_stream(3, "/later") +
              frame(data, 1, 1, std::string(5000, 'x')));
    const int wakes_before = peer.wakes;
    peer.requests.at(0)->responder->resume_reading();
    EXPECT_EQ(peer.wakes, wakes_before);
    peer.requests.at(1)->responder->resume_reading();
    EXPECT_EQ(peer.wakes, wakes_before + 1);
    peer.holds_back = true;
    EXPECT_EQ(peer.send(""), frame(settings, 0, 0, "\0\4"s + number(1024)));
}

TEST(Http2, NeverOffersTheWideWindowToANewClientThatIsHeldBack) {
    std::string said;
    make_http2({.holds_back = [] { return true; }})->produce(said, 1 << 16);
    EXPECT_THAT(said, HasSubstr("\0\4"s + number(1024)));
    EXPECT_THAT(said, Not(HasSubstr("\0\4"s + number(2 << 20))));
}

TEST(Http2, GivesAConnectionAShareOfTheMemoryAsItsWindow) {
    constexpr std::uint32_t initial_window = 65'535;
    const Quota small(64 << 20), huge(std::size_t{64} << 30);
    EXPECT_THAT(Peer(make_http2, &small).send(preface),
                HasSubstr(frame(window_update, 0, 0, number((1 << 20) - initial_window))));
    EXPECT_THAT(Peer(make_http2, &huge).send(preface),
                HasSubstr(frame(window_update, 0, 0, number((16 << 20) - initial_window))));
}

TEST(Http2, KeepsTheConnectionsWindowShutUntilNarrowingIsAcknowledged) {
    const Quota tiny(1 << 20);
    Peer peer(make_http2, &tiny);
    peer.send(preface + acknowledgement + open_stream(1, "/full"));
    peer.holds_back = true;
    peer.send("");
    const std::string piece = frame(data, 0, 1, std::string(16'000, 'x'));
    EXPECT_EQ(peer.send(piece + piece + piece), "");
    EXPECT_EQ(peer.send(acknowledgement), frame(window_update, 0, 0, number(48'000)));
}

TEST(Http2, ReadsWhileItCannotWriteUntilTheMemoryIsExhausted) {
    Quota memory(1000);
    Quota::Charge charge(memory);
    const Peer peer(make_http2, &memory);
    charge.set(1000);
    EXPECT_TRUE(peer.protocol->wants_input(true));
    charge.set(1001);
    EXPECT_FALSE(peer.protocol->wants_input(true));
    EXPECT_TRUE(peer.protocol->wants_input(false));
}

TEST(Http2, ARequestInheritsNothingFromADroppedOne) {
    Peer peer(make_http2);
    peer.send(preface + frame(headers, 4, 1, "\x83\x04\x05/drop\x40\x05token\x01t") + open_stream(3, "/b"));
    EXPECT_EQ(peer.requests.at(0)->head.token, "");
}

TEST(Http2, ReadsAPaddedHeaderBlockInSeveralFramesHoweverItIsCut) {
    constexpr char padded_with_priority = 0x28, ends_stream = 1, ends_headers = 4;
    const std::string bytes =
        preface + frame(headers, padded_with_priority | ends_stream, 1, "\x02\0\0\0\0\x10\x83\x04\x05/lpp"s) +
        frame(continuation, 0, 1, "") + frame(continuation, ends_headers, 1, "ong");
    for (std::size_t piece = 1; piece < bytes.size(); ++piece) {
        Peer peer(make_http2);
        EXPECT_THAT(peer.send(bytes, piece), HasSubstr(frame(data, 1, 1, "<>"))) << piece;
        EXPECT_EQ(peer.requests.at(0)->head.target, "/long");
    }
}

TEST(Http2, EndsTheConnectionAtAMalformedHeaderBlock) {
    const std::string unfinished = frame(headers, 0, 1, "\x83");
    std::string endless = unfinished;
    for (int i = 0; i < 9; ++i)
        endless += frame(continuation, 0, 1, "");
    constexpr char protocol_error = 1, frame_size_error = 6, compression_error = 9, enhance_your_calm = 11;
    const std::vector<std::pair<std::string, char>> cases{
        {unfinished + frame(data, 0, 1, ""), protocol_error},
        {unfinished + frame(continuation, 4, 3, ""), protocol_error},
        {frame(continuation, 4, 1, ""), protocol_error},
        {open_stream(0, "/drop"), protocol_error},
        {open_stream(2, "/drop"), protocol_error},
        {frame(headers, 0x0c, 1, "\x02\x83"), protocol_error},
        {frame(headers, 0x24, 1, "\x83"), frame_size_error},
        {frame(headers, 4, 1, std::string(16'385, '\x83')), frame_size_error},
        {frame(headers, 4, 1, "\xc5"), compression_error},
        {frame(headers, 4, 1, "\x04\x05/a"), compression_error},
        {endless, enhance_your_calm}};
    for (const auto& [bytes, code] : cases) {
        Peer peer(make_http2);
        EXPECT_THAT(peer.send(preface + bytes + open_stream(5, "/b")),
                    testing::EndsWith(frame(go_away, 0, 0, std::string(7, '\0') + code)))
            << testing::PrintToString(bytes.substr(0, 30));
        EXPECT_TRUE(peer.protocol->is_over());
        EXPECT_TRUE(peer.requests.empty());
    }
}

TEST(Http2, GivesUpOnAClientThatAsksAndNeverReads) {
    Peer peer(make_http2);
    peer.send(preface);
    peer.protocol->consume(open_stream(1, "/drop"));
    EXPECT_EQ(peer.protocol->unsent_bytes(), frame(reset, 0, 1, "code").size());
    for (std::uint32_t stream = 3; !peer.protocol->is_broken(); stream += 2) {
        std::string request = open_stream(0, "/b");
        wire::store_big_endian(&request[5], stream);
        peer.protocol->consume(request);
        ASSERT_LT(peer.protocol->unsent_bytes(), 33U << 20);
        ASSERT_LT(stream, 1U << 20) << "the requests are no longer answered";
    }
    EXPECT_GT(peer.protocol->unsent_bytes(), 32U << 20);
}

// The dropped request adds its token to the table of HPACK, and the next request refers to that entry.
TEST(Http2, ResetsADroppedRequestAndKeepsTheConnectionInStep) {
    const std::string bytes = preface + frame(headers, 4, 1, "\x83\x04\x05/drop\x40\x05token\x01t") +
                              frame(data, 0, 1, "early") + frame(headers, 5, 1, "") +
                              frame(reset, 0, 1, "\0\0\0\x08"s) + frame(headers, 4, 3, "\x83\x04\x02/b\xbe") +
                              frame(data, 0, 1, "late") + frame(data, 1, 3, "two");
    Peer peer(make_http2);
    const std::string said = peer.send(bytes);
    EXPECT_THAT(said,
                HasSubstr(frame(reset, 0, 1, "\0\0\0\x0b"s) + frame(window_update, 0, 0, "\0\0\0\x05"s)));
    EXPECT_THAT(said, HasSubstr(frame(data, 1, 3, "<two>")));
    ASSERT_EQ(peer.requests.size(), 1U);
    EXPECT_EQ(peer.requests.front()->head.token, "t");
    EXPECT_FALSE(peer.protocol->is_over());
}

std::vector<std::string> messages_in(std::string_view body, bool is_grpc, std::size_t piece,
                                     std::size_t request_bytes_max = 3 << 19) {
    MessageReader reader(is_grpc, request_bytes_max);
    std::vector<std::string> messages;
    for (std::size_t at = 0; at < body.size(); at += piece) {
        for (reader.append(body.substr(at, piece)); reader.front(); reader.pop())
            messages.emplace_back(*reader.front());
    }
    if (reader.error()) messages.push_back("error " + std::to_string(static_cast<int>(reader.error()->code)));
    return messages;
}

const std::string json_body = R"( {"a":{"b":"}\"\\"}})"
                              "\r\n{}";
const std::string grpc_body = "\0\0\0\0\x02hi\0\0\0\0\0"s;

TEST(Framing, FindsMessagesHoweverTheyAreCut) {
    for (std::size_t piece = 1; piece < 30; ++piece) {
        EXPECT_THAT(messages_in(json_body, false, piece), ElementsAre(R"({"a":{"b":"}\"\\"}})", "{}"));
        EXPECT_THAT(messages_in(grpc_body, true, piece), ElementsAre("hi", ""));
    }
}

TEST(Framing, RefusesBeforeItHoldsTooMuch) {
    EXPECT_THAT(messages_in("\0\0\x20\0\x01"s, true, 5), ElementsAre("error 8"));
    EXPECT_THAT(messages_in("\x01\0\0\0\0"s, true, 5), ElementsAre("error 12"));
    EXPECT_THAT(messages_in(std::string((3 << 20) + 1, '{'), false, 1 << 20), ElementsAre("error 8"));
    EXPECT_THAT(messages_in("{}[]", false, 1), ElementsAre("{}", "error 3"));
}

TEST(Framing, TakesAsMuchAsTheNodesDoAndAMargin) {
    EXPECT_THAT(messages_in("\0\0\xa8\0\0"s, true, 5, 10 << 20), ElementsAre());
    EXPECT_THAT(messages_in("\0\0\xa8\0\x01"s, true, 5, 10 << 20), ElementsAre("error 8"));
}

std::string mutation_of(std::string bytes, Random& random) {
    for (std::uint64_t changes = 1 + random.below(3); changes > 0; --changes) {
        const std::size_t at = random.below(bytes.size()), length = random.below(12);
        if (random.below(2) == 0) {
            bytes[at] = static_cast<char>(random.below(256));
        } else {
            bytes.replace(at, random.below(12), bytes.substr(random.below(bytes.size()), length + 1));
        }
    }
    return bytes;
}

// Our own parsers come to the same end, whether they get the bytes at once or a few at a time.
TEST(GrpcTimeout, HasEachUnitOfTheProtocol) {
    using namespace std::chrono_literals;
    const auto timeout_of = [](std::string_view text) {
        RequestHead head;
        head.add_field("grpc-timeout", text);
        EXPECT_NE(head.has_bad_timeout, head.timeout.has_value()) << text;
        return head.timeout;
    };
    EXPECT_EQ(timeout_of("7H"), 7h);
    EXPECT_EQ(timeout_of("7M"), 7min);
    EXPECT_EQ(timeout_of("7S"), 7s);
    EXPECT_EQ(timeout_of("7m"), 7ms);
    EXPECT_EQ(timeout_of("7u"), 7us);
    EXPECT_EQ(timeout_of("7n"), 7ns);
    EXPECT_GT(timeout_of("99999999H"), std::chrono::years{1}) << "the largest value must not overflow";
    for (const char* text : {"", "7", "S", "7s", "-7S", "1.5S"})
        EXPECT_EQ(timeout_of(text), std::nullopt) << text;
}

TEST(Hostile, MutatedRequestsAndBodies) {
    Random random{1};
    for (int round = 0; round < 5000; ++round) {
        const std::string request = mutation_of(two_requests, random);
        const std::size_t piece = 1 + random.below(9);
        ASSERT_EQ(Peer(make_http1).send(request, piece), Peer(make_http1).send(request)) << request;
        for (const bool is_grpc : {false, true}) {
            const std::string body = mutation_of(is_grpc ? grpc_body : json_body, random);
            ASSERT_EQ(messages_in(body, is_grpc, piece), messages_in(body, is_grpc, 1000)) << body;
        }
        Peer peer(make_http2);
        peer.send(mutation_of(two_streams, random), 8 * piece);
        peer.protocol.reset();
        for (const auto& echo : peer.requests)
            ASSERT_EQ(echo->responder, nullptr);
    }
}

}  // namespace
}  // namespace kvbus::etcd
