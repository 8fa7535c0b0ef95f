// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v2/command.h"
#include "agent/store/v3/auto_compactor.h"
#include "agent/store/v3/keyspace.h"
#include "agent/store/v3/requests.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <list>

using namespace qd;
using namespace qd::kv;

namespace {

const QByteArray kToEnd(1, '\0');

/// A keyspace whose requests pass through the log's encoding.
struct KvFixture {
    std::vector<std::function<void()>> deferred;
    Keyspace keyspace{[this](std::function<void()> what) { deferred.push_back(std::move(what)); }};
    qint64 clockUs = 0;

    Result<Response> execute(const Request &request)
    {
        return decodeRequest(encodeRequest(request)).and_then([this](const Request &decoded) {
            return keyspace.execute(decoded, {clockUs, 1});
        });
    }
    template <class Message>
    ResponseTo<Message> run(const Message &request)
    {
        return std::get<ResponseTo<Message>>(execute(request).value());
    }
    QString errorOf(const Request &request)
    {
        const auto response = execute(request);
        return response ? QString() : response.error().message.section(": ", -1);
    }
    QByteArray keysOf(const RangeRequest &request)
    {
        QByteArray keys;
        for (const KeyValue &found : run(request).kvs)
            keys += found.key;
        return keys;
    }
    void deliver()
    {
        while (!deferred.empty()) {
            for (const auto &what : std::exchange(deferred, {}))
                what();
        }
    }
};

struct KvObserver {
    KvObserver(Keyspace &keyspace, const WatchCreateRequest &request)
        : watch(keyspace.watch(request, [this](const WatchResponse &response) {
            events.insert(events.end(), response.events.begin(), response.events.end());
            compactRevision = response.compactRevision;
            ++responses;
        }))
    {
    }
    std::vector<Event> events;
    qint64 compactRevision = 0;
    int responses = 0;
    std::unique_ptr<Watch> watch;
};

RequestOp putOp(const QByteArray &key, const QByteArray &value = {})
{
    return {.put = PutRequest{key, value}};
}

RequestOp txnOp(const TxnRequest &txn)
{
    return {.txn = std::make_shared<TxnRequest>(txn)};
}

/// Keeps a copy of all keys for each revision.
struct KvModel {
    using Keys = std::map<QByteArray, KeyValue>;
    std::vector<Keys> revisions{2};
    std::vector<Event> events;
    std::map<qint64, qint64> deadlines;
    qint64 compacted = 0;
    Keys next;

    qint64 revision() const { return qint64(revisions.size()) - 1; }
    void put(const QByteArray &key, const QByteArray &value, qint64 lease)
    {
        const auto old = next.contains(key) ? std::optional(next[key]) : std::nullopt;
        const qint64 now = revision() + 1;
        next[key] = {key,  old ? old->createRevision : now, now, old ? old->version + 1 : 1, value,
                     lease};
        events.push_back({Event::Type::Put, next[key], old});
    }
    void removeIf(const std::function<bool(const KeyValue &)> &selects)
    {
        std::erase_if(next, [&](const auto &each) {
            if (selects(each.second))
                events.push_back(
                    {Event::Type::Delete, {each.first, 0, revision() + 1}, each.second});
            return selects(each.second);
        });
    }
    void commit()
    {
        if (next != revisions.back())
            revisions.push_back(next);
    }
    void revoke(qint64 lease)
    {
        deadlines.erase(lease);
        removeIf([lease](const KeyValue &each) { return each.lease == lease; });
        commit();
    }
};

/// One random request on both. False if they disagree on its outcome.
bool stepKvModel(KvFixture &real, KvModel &model, Random &random)
{
    const auto anyKey = [&random] { return QByteArray(1, char('a' + random.below(8))); };
    const QByteArray key = anyKey();
    const QByteArray end = anyKey();
    const QByteArray value(qsizetype(random.below(20)), char(random.below(256)));
    const auto lease = qint64(random.below(3));
    const auto inRange = [&](const KeyValue &each) { return each.key >= key && each.key < end; };
    bool ok = true;
    Request request;
    if (const quint64 choice = random.below(12); choice < 5) {
        request = PutRequest{key, value, lease};
        ok = lease == 0 || model.deadlines.contains(lease);
        if (ok)
            model.put(key, value, lease);
    } else if (choice < 7) {
        request = DeleteRangeRequest{key, end};
        model.removeIf(inRange);
    } else if (choice < 9) {
        const RequestOp remove{.deleteRange = DeleteRangeRequest{key, end}};
        request = TxnRequest{{{.key = key}}, {putOp(key, value)}, {remove, putOp(end, value)}};
        const bool exists = model.next.contains(key);
        if (exists)
            model.removeIf(inRange);
        model.put(exists ? end : key, value, 0);
    } else if (choice == 9) {
        const qint64 target = model.revision() + 1 - qint64(random.below(8));
        request = CompactionRequest{std::max<qint64>(target, 1)};
        ok = std::max<qint64>(target, 1) > model.compacted && target <= model.revision();
        model.compacted = ok ? std::max<qint64>(target, 1) : model.compacted;
    } else if (choice == 10) {
        request = LeaseGrantRequest{5, lease + 1};
        ok = model.deadlines.emplace(lease + 1, real.clockUs + 5'000'000).second;
    } else {
        request = LeaseRevokeRequest{lease + 1};
        ok = model.deadlines.contains(lease + 1);
        model.revoke(lease + 1);
    }
    model.commit();
    return real.execute(request).has_value() == ok;
}

} // namespace

class TestKvKeyspace : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void anOversizedTxnResponseIsRefusedBeforeAnyChange()
    {
        KvFixture f;
        const QByteArray large(1 << 20, 'x');
        for (int i = 10; i < 50; ++i)
            f.run(PutRequest{"k" + QByteArray::number(i), large});
        const auto reads = [](size_t count, const RangeRequest &range) {
            return txnOp({{}, std::vector<RequestOp>(count, {.range = range})});
        };
        std::vector<RequestOp> overwrites;
        for (int i = 10; i < 50; ++i)
            overwrites.push_back(
                {.put = PutRequest{.key = "k" + QByteArray::number(i), .prevKv = true}});
        const RequestOp keep{.put = PutRequest{.key = "k10", .ignoreValue = true}};
        const std::vector<std::vector<RequestOp>> refused{
            {reads(32, {"k10"})},
            {putOp("a"), reads(16, {"k10"}), reads(16, {"k11"})},
            {putOp("a", large), reads(32, {"a"})},
            {keep, reads(32, {.key = "k10", .minModRevision = 42})},
            {putOp("a"), reads(1, {.key = "k", .rangeEnd = "l", .limit = 32})},
            {{.deleteRange = DeleteRangeRequest{"k", "l", true}}},
            overwrites};
        const quint64 sum = f.keyspace.sum();
        for (const auto &ops : refused) {
            for (const bool wantsResponse : {true, false}) {
                const auto response =
                    f.keyspace.execute(TxnRequest{{}, ops}, {0, 1, wantsResponse});
                QVERIFY(!response);
                QVERIFY(response.error().message.contains("would exceed 32 MiB"));
                QCOMPARE(f.keyspace.sum(), sum);
            }
        }
        for (const RequestOp &op :
             {reads(31, {"k10"}), reads(1, {.key = "k", .rangeEnd = "l", .limit = 31}),
              reads(100, {.key = "k", .rangeEnd = "l", .keysOnly = true}),
              reads(100, {.key = "k", .rangeEnd = "l", .countOnly = true})})
            QCOMPARE(f.errorOf(TxnRequest{{}, {op}, {reads(32, {"k10"})}}), "");
        QCOMPARE(f.run(RangeRequest{kToEnd, kToEnd}).kvs.size(), 40U);
        QCOMPARE(f.run(DeleteRangeRequest{kToEnd, kToEnd, true}).prevKvs.size(), 40U);
    }

    void theWorkBudgetAppliesToAdmissionOnly()
    {
        KvFixture f;
        for (int i = 0; i < 5'000; ++i)
            f.run(PutRequest{"k" + QByteArray::number(i)});
        const auto compares = [](size_t count) {
            const Compare all{.result = Compare::Result::Greater, .key = "k", .rangeEnd = "l"};
            return TxnRequest{std::vector(count, all), {putOp("done")}};
        };
        QCOMPARE(f.keyspace.checkCost(compares(51)).value().steps, kMaxTxnSteps);
        QVERIFY(!f.keyspace.checkCost(compares(52)));
        QVERIFY(f.run(compares(52)).succeeded); // as an entry of an older leader

        f.run(DeleteRangeRequest{"k", "l"});
        QVERIFY(!f.keyspace.checkCost(compares(52))); // tombstones are examined too
        for (int i = 0; i < 5'000; ++i)
            f.run(PutRequest{"one"});
        const RequestOp old{.range = RangeRequest{.key = "one", .revision = 2}};
        QVERIFY(!f.keyspace.checkCost(TxnRequest{{}, std::vector(52, old)}));
    }

    void aPageCountsTheRestOfItsRange()
    {
        SeededRandom random(1);
        KvFixture f;
        const auto anyKey = [&random] { return QByteArray::number(1000 + random.below(2000)); };
        for (int step = 1; step <= 8'000; ++step) {
            const QByteArray key = anyKey();
            if (random.below(40) == 0)
                f.run(DeleteRangeRequest{key, QByteArray::number(key.toInt() + 30)});
            else
                f.run(PutRequest{key});
            const Status now = f.keyspace.status();
            if (step % 1'500 == 0)
                f.run(CompactionRequest{now.revision - 700});
            if (step % 2'100 == 0)
                QVERIFY(f.keyspace.restore(saved(f.keyspace)));
            if (step % 10 != 0)
                continue;
            const qint64 revision = std::max<qint64>(1, now.revision - qint64(random.below(600)));
            RangeRequest range{anyKey(), random.below(4) == 0 ? kToEnd : anyKey(), 0, revision};
            const qint64 all = std::ssize(f.run(range).kvs);
            range.limit = 3;
            QCOMPARE(f.run(range).count, all);
            QCOMPARE(f.run(range).more, all > 3);
            range.countOnly = true;
            QCOMPARE(f.run(range).count, all);
        }
    }

    void overlappingWatchesGetExactlyTheirEvents()
    {
        SeededRandom random(1);
        KvFixture f;
        const auto anyKey = [&random] { return QByteArray::number(100 + random.below(300)); };
        const KvObserver all(f.keyspace, {.rangeEnd = kToEnd});
        std::list<std::pair<WatchCreateRequest, KvObserver>> watches;
        // The later rounds make more marks than Watchers::kTurnSteps.
        for (int round = 1; round <= 6; ++round) {
            for (int step = 0; step < 250 * round; ++step) {
                const std::array ends{QByteArray(), kToEnd, anyKey(), anyKey()};
                const WatchCreateRequest request{
                    anyKey(), ends.at(random.below(4)), f.keyspace.status().revision + 1};
                watches.emplace_back(
                    std::piecewise_construct, std::tie(request), std::tie(f.keyspace, request));
                f.run(PutRequest{anyKey()});
            }
            f.run(DeleteRangeRequest{anyKey(), kToEnd});
            f.deliver();
            f.run(CompactionRequest{f.keyspace.status().revision});
            for (const auto &[request, observer] : watches) {
                auto got = observer.events.begin();
                for (const Event &event : all.events) {
                    if (event.kv.modRevision >= request.startRevision &&
                        rangeOf(request).contains(viewOf(event.kv.key)))
                        QVERIFY(got != observer.events.end() && *got++ == event);
                }
                QVERIFY(got == observer.events.end());
            }
            watches.remove_if([&random](const auto &) { return random.below(8) != 0; });
        }
    }

    void aCompactionCopiesALimitedAmountForWatches()
    {
        KvFixture f;
        std::deque<KvObserver> observers;
        for (int i = 0; i < 70; ++i)
            observers.emplace_back(f.keyspace, WatchCreateRequest{"a"});
        f.run(PutRequest{"a", QByteArray(1 << 20, 'x')});
        f.run(PutRequest{"b"});
        f.run(CompactionRequest{3});
        f.deliver();
        int served = 0;
        for (const KvObserver &observer : observers) {
            served += int(observer.events.size());
            QCOMPARE(observer.compactRevision, observer.events.empty() ? 3 : 0);
        }
        QCOMPARE(served, 64);
    }

    void rangesSortFilterAndLimit()
    {
        KvFixture f;
        for (const char *pair : {"c1", "a3", "b2", "c0"})
            f.run(PutRequest{QByteArray(pair, 1), pair + 1});
        using Order = RangeRequest::SortOrder;
        using Target = RangeRequest::SortTarget;
        QCOMPARE(f.keysOf({"a", "c"}), "ab");
        QCOMPARE(f.keysOf({"b", kToEnd}), "bc");
        QCOMPARE(f.keysOf({"c", "a"}), "");
        QCOMPARE(f.keysOf({"a", kToEnd, 0, 3}), "ac");
        QCOMPARE(f.keysOf({"a", kToEnd, 2, 0, Order::Descend}), "cb");
        QCOMPARE(f.keysOf({"a", kToEnd, 0, 0, Order::None, Target::Value}), "cba");
        QCOMPARE(f.keysOf({"a", kToEnd, 1, 0, Order::Ascend, Target::Create}), "c");
        QCOMPARE(f.keysOf({"a", kToEnd, 1, 0, Order::Descend, Target::Version}), "c");
        QCOMPARE(f.keysOf({.key = "a", .rangeEnd = kToEnd, .minModRevision = 4}), "bc");
        QCOMPARE(f.keysOf({.key = "a", .rangeEnd = kToEnd, .maxCreateRevision = 3}), "ac");
        const auto limited =
            f.run(RangeRequest{.key = "a", .rangeEnd = "z", .limit = 2, .keysOnly = true});
        QVERIFY(limited.more && limited.count == 3 && limited.kvs.at(0).value.isEmpty());
        const auto counted = f.run(RangeRequest{.key = "a", .rangeEnd = "z", .countOnly = true});
        QVERIFY(counted.kvs.empty() && counted.count == 3 && counted.header.revision == 5);
        QCOMPARE(f.errorOf(RangeRequest{"a", {}, 0, 6}), "required revision is a future revision");
        QCOMPARE(prefixEnd("a\xff"), "b");
        QCOMPARE(prefixEnd("\xff"), kToEnd);
    }
    void invalidRequestsHaveEtcdsErrors()
    {
        KvFixture f;
        QCOMPARE(f.errorOf(PutRequest()), "key is not provided");
        QCOMPARE(
            f.errorOf(PutRequest{.key = "a", .value = "1", .ignoreValue = true}),
            "value is provided");
        QCOMPARE(f.errorOf(PutRequest{.key = "a", .ignoreLease = true}), "key not found");
        QCOMPARE(
            f.errorOf(PutRequest{"a", QByteArray(kMaxRequestBytes, 'x')}), "request is too large");
        QCOMPARE(f.errorOf(LeaseGrantRequest{kMaxLeaseSeconds + 1}), "too large lease TTL");
        const RequestOp remove{.deleteRange = DeleteRangeRequest{"a", "c"}};
        const RequestOp either = txnOp({{}, {putOp("b")}, {putOp("b")}});
        for (const RequestOp &other : {putOp("b"), remove})
            QCOMPARE(
                f.errorOf(TxnRequest{{}, {either, other}, {}}),
                "duplicate key given in txn request");
        const std::vector<RequestOp> many(kMaxTxnOperations, remove);
        QCOMPARE(f.errorOf(TxnRequest{{}, many, {}}), "");
        QCOMPARE(
            f.errorOf(TxnRequest{{}, {txnOp({{}, many, {}})}, {}}),
            "too many operations in txn request");
        // Nothing of a failed transaction is applied.
        const RequestOp leased{.put = PutRequest{"c", {}, 9}};
        QCOMPARE(f.errorOf(TxnRequest{{}, {either, leased}, {}}), "requested lease not found");
        QCOMPARE(f.keyspace.status().revision, 1);
    }
    void nestedComparisonsSeeTheStateBeforeTheTransaction()
    {
        KvFixture f;
        const RequestOp inner = txnOp({{{.key = "a"}}, {putOp("absent")}, {putOp("present")}});
        const RequestOp read{.range = RangeRequest{"a", kToEnd}};
        const TxnResponse done = f.run(TxnRequest{{}, {putOp("a"), inner, read}, {}});
        QCOMPARE(done.header.revision, 2);
        QVERIFY(done.responses.at(1).txn->succeeded);
        QCOMPARE(done.responses.at(2).range->count, 2);
        const Compare valueOfNothing{Compare::Result::NotEqual, Compare::Target::Value, "x"};
        QVERIFY(!f.run(TxnRequest{{valueOfNothing}, {}, {}}).succeeded);
    }
    void aKeyMayBeDeletedAndPutInOneRevision()
    {
        KvFixture f;
        f.run(PutRequest{"a", "old"});
        const RequestOp clear{.deleteRange = DeleteRangeRequest{kToEnd, kToEnd}};
        f.run(TxnRequest{{}, {clear, putOp("a", "new")}, {}});
        f.run(CompactionRequest{3});
        KvFixture copy;
        QVERIFY(copy.keyspace.restore(saved(f.keyspace)));
        QCOMPARE(copy.run(RangeRequest{"a"}).kvs.at(0), (KeyValue{"a", 3, 3, 1, "new"}));
    }
    void leasesExpireOnTheStoresClock()
    {
        KvFixture f;
        QCOMPARE(f.run(LeaseGrantRequest{0, 5}).ttl, kMinLeaseSeconds);
        const qint64 id = f.run(LeaseGrantRequest{10}).id;
        QVERIFY(id > 0);
        for (const char *key : {"a", "b", "c"})
            f.run(PutRequest{key, "1", id});
        f.run(PutRequest{.key = "b", .value = "2", .ignoreLease = true});
        f.run(PutRequest{.key = "c", .ignoreValue = true});
        f.clockUs = 3'500'000;
        const auto left = f.run(LeaseTimeToLiveRequest{id, true});
        QCOMPARE(left.ttl, 6);
        QCOMPARE(left.keys, (std::vector<QByteArray>{"a", "b"}));
        QCOMPARE(f.run(LeaseKeepAliveRequest{id}).ttl, 10);
        f.keyspace.expire(13'499'999);
        QCOMPARE(f.run(LeaseLeasesRequest()).leases.size(), 1U);
        f.keyspace.expire(13'500'000);
        QCOMPARE(
            f.run(RangeRequest{"a", kToEnd}).kvs, (std::vector<KeyValue>{{"c", 4, 6, 2, "1"}}));
        QCOMPARE(f.keyspace.status().revision, 7);
        QCOMPARE(f.run(LeaseKeepAliveRequest{id}).ttl, 0);
        QCOMPARE(f.run(LeaseTimeToLiveRequest{id}).ttl, -1);
    }
    void aPausedWatchCatchesUpInBatchesOrIsCanceled()
    {
        KvFixture f;
        KvObserver slow(f.keyspace, {"a"});
        KvObserver slower(f.keyspace, {"a"});
        KvObserver quiet(f.keyspace, {.key = "a", .filters = {WatchCreateRequest::Filter::NoPut}});
        for (const KvObserver *each : {&slow, &slower, &quiet})
            each->watch->pause();
        for (int i = 0; i < 20; ++i)
            f.run(PutRequest{"a", QByteArray(Watchers::kBatchBytes / 2, 'x')});
        f.deliver();
        QVERIFY(slow.events.empty() && !slow.watch->progress());
        slow.watch->resume();
        f.deliver();
        QCOMPARE(slow.events.size(), 20U);
        QCOMPARE(slow.responses, 10);
        QCOMPARE(slow.watch->progress(), 21);
        f.run(CompactionRequest{21});
        slower.watch->resume();
        quiet.watch->resume();
        f.deliver();
        QCOMPARE(slower.compactRevision, 21);
        QVERIFY(quiet.responses == 0 && quiet.watch->progress() == 21);
    }
    void aWatchContinuesInARestoredHistory()
    {
        KvFixture leader;
        KvFixture follower;
        const KvObserver observer(follower.keyspace, {"a"});
        leader.run(PutRequest{"a", "1"});
        QVERIFY(follower.keyspace.restore(saved(leader.keyspace)));
        follower.deliver();
        QCOMPARE(observer.events.size(), 1U);
    }
    void compactionFreesEverythingThatWasDeleted()
    {
        KvFixture f;
        for (const char *key : {"a", "b", "a"})
            f.run(PutRequest{key, "value"});
        std::set<QByteArray> sorted; // enough keys for several blocks of the index
        for (int i = 0; i < 2'000; ++i)
            f.run(PutRequest{*sorted.insert("k" + QByteArray::number(i * 7'919 % 2'003)).first});
        QCOMPARE(f.keysOf({"k", "l"}), QByteArrayList(sorted.begin(), sorted.end()).join());
        QCOMPARE(f.run(DeleteRangeRequest{"a", kToEnd}).deleted, 2'002);
        f.run(CompactionRequest{f.run(PutRequest{"z"}).header.revision});
        KvFixture fresh;
        fresh.run(PutRequest{"z"});
        QCOMPARE(f.keyspace.byteCount(), fresh.keyspace.byteCount());
    }
    void aSnapshotsRecordsAreCopiedLaterAndStayTheSame()
    {
        auto store = std::make_unique<KvFixture>();
        for (const char *key : {"a", "b", "a", "c", "b"})
            store->run(PutRequest{key, QByteArray(10'000, *key)});
        store->run(DeleteRangeRequest{"c"});
        store->run(CompactionRequest{4});
        const QByteArray expected = saved(store->keyspace);
        QByteArray bytes;
        ByteWriter writer(bytes);
        const SnapshotRecords records = store->keyspace.saveHead(writer);
        QVERIFY(bytes.size() < 100);
        QCOMPARE(bytes.size() + records.byteCount, expected.size());

        store->run(DeleteRangeRequest{"a"});
        store->run(CompactionRequest{8});
        for (int i = 0; i < 10; ++i) // these would reuse freed memory
            store->run(PutRequest{"d", QByteArray(10'000, 'd')});
        store.reset();
        records.save(writer);
        QVERIFY(bytes == expected);
    }

    void autoCompactionKeepsTheRetention()
    {
        AutoCompactor periodic({.periodMs = 10'000});
        AutoCompactor counted({.revisions = 100});
        for (qint64 second = 0; second <= 600; ++second) {
            const qint64 revision = 1 + second;
            QCOMPARE(
                periodic.observe(second * 1'000, revision), std::max<qint64>(0, revision - 10));
            if (const qint64 target = counted.observe(second * 1'000, revision); second < 300)
                QCOMPARE(target, 0);
            else if (second == 300)
                QCOMPARE(target, revision - 100);
        }
    }
    void onlyV3CommandsHaveFormatVersion2()
    {
        store::Command command;
        QCOMPARE(store::encodeCommand(command).left(4), QByteArray::fromHex("01000100"));
        command.type = store::CommandType::V3;
        command.v3 = encodeRequest(PutRequest{"k", "v"});
        QCOMPARE(
            store::encodeCommand(command).toHex(),
            "03000200" + QByteArray(32, '0') + "07000000010a016b120176");
    }
    void matchesAModelThatCopiesEveryRevision()
    {
        for (quint64 seed = 1; seed <= 40; ++seed) {
            SeededRandom random(seed);
            KvFixture real;
            KvModel model;
            const KvObserver all(real.keyspace, {.rangeEnd = kToEnd, .prevKv = true});
            for (int step = 0; step < 300; ++step) {
                QVERIFY2(stepKvModel(real, model, random), QByteArray::number(seed));
                real.keyspace.expire(real.clockUs += 250'000);
                for (const auto &lease : std::map(model.deadlines)) {
                    if (lease.second <= real.clockUs)
                        model.revoke(lease.first);
                }
                if (random.below(20) == 0) {
                    const quint64 sum = real.keyspace.sum();
                    const QByteArray bytes = saved(real.keyspace);
                    QVERIFY(real.keyspace.restore(bytes));
                    QVERIFY(real.keyspace.sum() == sum && saved(real.keyspace) == bytes);
                }
                if (random.below(4) == 0)
                    real.deliver();
                QCOMPARE(real.keyspace.status().revision, model.revision());
                QCOMPARE(real.keyspace.status().keys, qint64(model.next.size()));
                const qint64 at = std::max<qint64>(1, model.revision() - qint64(random.below(10)));
                const auto read = real.execute(RangeRequest{kToEnd, kToEnd, 0, at});
                QCOMPARE(read.has_value(), at >= model.compacted);
                KvModel::Keys found;
                const Response response = read.value_or(Response());
                for (const KeyValue &each : std::get<RangeResponse>(response).kvs)
                    found[each.key] = each;
                QVERIFY(!read || found == model.revisions.at(size_t(at)));
            }
            real.deliver();
            QVERIFY2(all.events == model.events, QByteArray::number(seed));
        }
    }
};

QD_TEST_MAIN(TestKvKeyspace)
#include "tst_kv_keyspace.moc"
