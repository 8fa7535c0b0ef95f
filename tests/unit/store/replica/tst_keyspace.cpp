// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/keyspace.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::store;

namespace {

using Kind = WriteRequest::Kind;

WriteRequest put(const QString &key, const QByteArray &value)
{
    WriteRequest request;
    request.key = key;
    request.value = value;
    return request;
}

} // namespace

class TestKeyspace : public QObject {
    Q_OBJECT

    /// A keyspace with its own time and its own queue of what is to run soon.
    struct Bed {
        std::vector<std::function<void()>> soon;
        Keyspace keys{[this](std::function<void()> what) { soon.push_back(std::move(what)); }};
        raft::Index last = 0;
        qint64 clockUs = 1'000'000;
        QStringList seen;

        Result<Event> apply(const WriteRequest &request, std::optional<qint64> ttl = {})
        {
            Command command;
            command.write = request;
            command.clockUs = clockUs;
            if (ttl)
                command.expirationUs = clockUs + *ttl * 1'000'000;
            return keys.apply(++last, 1, command);
        }
        void passTime(qint64 seconds)
        {
            clockUs += seconds * 1'000'000;
            Command command;
            command.type = CommandType::Sync;
            command.clockUs = clockUs;
            (void)keys.apply(++last, 1, command);
        }
        void run()
        {
            const auto due = std::exchange(soon, {});
            for (const auto &what : due)
                what();
        }
        std::unique_ptr<Watch>
        watch(const QString &key, bool recursive, bool stream, quint64 since = 0)
        {
            return watch(WatchRequest{key, recursive, stream, since});
        }
        std::unique_ptr<Watch> watch(const WatchRequest &request)
        {
            return keys.watch(request, [this](const Result<Event> &event) {
                seen.append(
                    event ? event->action + QLatin1Char(' ') + event->node.key
                          : event.error().code);
            });
        }
        std::function<void()> standing()
        {
            return [this] { seen.append(QStringLiteral("stands")); };
        }
    };

private Q_SLOTS:
    void theHistoryOfAKeyIsWhatAWatchWouldHaveTold()
    {
        Bed bed;
        QCOMPARE(bed.keys.history(QStringLiteral("/a"), false).from, quint64(0));
        (void)bed.apply(put(QStringLiteral("/a/b"), "1"));
        (void)bed.apply(put(QStringLiteral("/a/b"), "2"), 5);
        (void)bed.apply(put(QStringLiteral("/a/_own"), "x"));
        (void)bed.apply(put(QStringLiteral("/other"), "x"));
        bed.passTime(6); // /a/b runs out
        WriteRequest remove = put(QStringLiteral("/a"), {});
        remove.kind = Kind::Delete;
        remove.dir = remove.recursive = true;
        (void)bed.apply(remove);
        const auto told = [&bed](const char *key, bool recursive) {
            QStringList out;
            for (const Event &event : bed.keys.history(QString::fromLatin1(key), recursive).events)
                out.append(event.action + QLatin1Char(' ') + event.node.key);
            return out;
        };
        const QString set = QStringLiteral("set /a/b");
        // With its folder it went once more.
        const QStringList all{set, set, QStringLiteral("expire /a/b"), QStringLiteral("delete /a")};
        QCOMPARE(told("/a/b", false), all);
        QCOMPARE(told("/a", true), all);
        QCOMPARE(told("/a/_own", false).first(), QStringLiteral("set /a/_own"));
        const History history = bed.keys.history(QStringLiteral("/a/b"), false);
        QCOMPARE(history.events.at(1).prevNode->value, QByteArray("1"));
        QCOMPARE(history.to, bed.keys.index());
    }

    void theHistoryBeginsWhereTheWindowDoes()
    {
        Bed bed;
        (void)bed.apply(put(QStringLiteral("/old"), "1"));
        for (size_t i = 0; i < WatchHub::kWindow; ++i)
            (void)bed.apply(put(QStringLiteral("/busy"), QByteArray::number(qulonglong(i))));
        const History history = bed.keys.history(QStringLiteral("/old"), false);
        QVERIFY(history.events.empty());
        QCOMPARE(history.from, history.to - WatchHub::kWindow + 1);
        QCOMPARE(bed.keys.history(QStringLiteral("/busy"), false).events.size(), WatchHub::kWindow);
    }

    void oneWriteRenewsFurtherKeys()
    {
        Bed bed;
        (void)bed.apply(put(QStringLiteral("/a"), "1"), 10);
        (void)bed.apply(put(QStringLiteral("/b"), "2"), 10);
        const auto watch = bed.watch(QStringLiteral("/"), true, true);
        bed.passTime(8);
        WriteRequest refresh = put(QStringLiteral("/a"), {});
        refresh.refresh = true;
        refresh.prevValue = "1";
        refresh.renews = {QStringLiteral("/b")};
        Command sent;
        sent.write = refresh;
        QCOMPARE(decodeCommand(encodeCommand(sent))->write.renews, refresh.renews);
        QVERIFY(bed.apply(refresh, 10));
        QCOMPARE(bed.keys.index(), quint64(3));
        bed.passTime(8);
        const auto renewed = bed.keys.get(GetRequest{QStringLiteral("/b")});
        QVERIFY(renewed);
        QCOMPARE(renewed->node.modifiedIndex, quint64(2)); // it is what it was
        Keyspace copy([](const std::function<void()> &) {});
        QVERIFY(copy.restore(saved(bed.keys)));
        QCOMPARE(copy.sum(), bed.keys.sum());
        // All of them, or none.
        refresh.renews.append(QStringLiteral("/x"));
        const auto refused = bed.apply(refresh, 10);
        QCOMPARE(refused.error().code, etcdErrorCode(100));
        QCOMPARE(refused.error().detail.value(QStringLiteral("cause")), QStringLiteral("/x"));
        bed.passTime(3);
        bed.run();
        QCOMPARE(bed.seen, (QStringList{QStringLiteral("expire /a"), QStringLiteral("expire /b")}));
    }

    void theWindowIsBoundedByItsBytesToo()
    {
        Bed bed;
        const QByteArray large(2 * 1024 * 1024, 'v'); // the largest that a request may bring
        for (int i = 0; i < 40; ++i)
            (void)bed.apply(put("/large", large));
        const auto kept = [](const Bed &of) {
            return of.keys.history(QStringLiteral("/large"), false).events.size();
        };
        QCOMPARE(kept(bed), size_t(16)); // each with the value before it
        // Whoever has it from a snapshot keeps the same, or it would not be the same state.
        Bed other;
        QVERIFY(other.keys.restore(saved(bed.keys)).has_value());
        other.last = bed.last;
        for (Bed *each : {&bed, &other})
            (void)each->apply(put("/large", "small"));
        QCOMPARE(kept(other), kept(bed));
        QCOMPARE(saved(other.keys), saved(bed.keys));
    }

    void theOperationFollowsFromTheFields()
    {
        QD_PROVES("E122", "E127", "E130");
        Bed bed;
        QCOMPARE(bed.apply(put("/a", "1"))->action, QStringLiteral("set"));
        WriteRequest request = put("/a", "2");
        request.prevExist = true;
        QCOMPARE(bed.apply(request)->action, QStringLiteral("update"));
        request.prevValue = QByteArray("2");
        request.value = "3";
        QCOMPARE(bed.apply(request)->action, QStringLiteral("compareAndSwap"));
        request.prevExist = false;
        QCOMPARE(bed.apply(request).error().code, etcdErrorCode(105));
        WriteRequest post = put("/queue", "job");
        post.kind = Kind::Post;
        QCOMPARE(bed.apply(post)->node.key, QStringLiteral("/queue/00000000000000000004"));
        WriteRequest remove = put("/a", {});
        remove.kind = Kind::Delete;
        remove.prevIndex = 3;
        QCOMPARE(bed.apply(remove)->action, QStringLiteral("compareAndDelete"));
        QCOMPARE(bed.keys.get({QStringLiteral("/a")}).error().code, etcdErrorCode(100));
    }

    void aKeyGoesOnlyWithTheCommittedClock()
    {
        QD_PROVES("E117", "E118");
        Bed bed;
        QVERIFY(bed.apply(put("/a", "1"), 5).has_value());
        QVERIFY(bed.keys.hasExpirations());
        bed.clockUs += 60'000'000; // nobody has committed that
        QCOMPARE(bed.keys.get({QStringLiteral("/a")})->node.ttl, std::optional<qint64>(5));
        const auto watch = bed.watch(QStringLiteral("/"), true, true);
        bed.passTime(0);
        bed.run();
        QCOMPARE(bed.seen, QStringList{QStringLiteral("expire /a")});
        QCOMPARE(bed.keys.get({QStringLiteral("/a")}).error().code, etcdErrorCode(100));
        QVERIFY(!bed.keys.hasExpirations());
    }

    /// The members' calendar was put right: whoever looks at the date sees it, and no life changes.
    void anEndIsShownByTheCalendar()
    {
        QD_PROVES("R-55");
        Bed bed;
        QCOMPARE(bed.apply(put("/a", "1"), 5)->node.expirationUs, std::optional<qint64>(6'000'000));
        Command later;
        later.type = CommandType::Sync;
        later.clockUs = bed.clockUs;
        later.aheadUs = 3'600'000'000;
        (void)bed.keys.apply(++bed.last, 1, *decodeCommand(encodeCommand(later)));
        Bed other;
        QVERIFY(other.keys.restore(saved(bed.keys)).has_value());
        QCOMPARE(other.keys.sum(), bed.keys.sum());
        for (Bed *each : {&bed, &other}) {
            const Node node = each->keys.get({QStringLiteral("/a")})->node;
            QCOMPARE(node.expirationUs, std::optional<qint64>(3'606'000'000));
            QCOMPARE(node.ttl, std::optional<qint64>(5));
            each->passTime(5);
            QVERIFY(!each->keys.get({QStringLiteral("/a")}).has_value());
        }
    }

    void aWatchHearsEachEventOnceAndInOrder()
    {
        Bed bed;
        (void)bed.apply(put("/a/1", "x"));
        (void)bed.apply(put("/b", "x"));
        (void)bed.apply(put("/a/2", "x"));
        const auto watch = bed.watch(QStringLiteral("/a"), true, true, 1);
        QVERIFY(bed.seen.isEmpty()); // never from inside the call
        (void)bed.apply(put("/a/_hidden", "x"));
        (void)bed.apply(put("/a/3", "x"));
        bed.run();
        QCOMPARE(bed.seen, (QStringList{"set /a/1", "set /a/2", "set /a/3"}));
    }

    void aPausedStreamGoesOnWithWhatItMissed()
    {
        QD_PROVES("R-52");
        Bed bed;
        for (int i = 1; i <= 5; ++i)
            (void)bed.apply(put(QStringLiteral("/a/%1").arg(i), "x"));
        QStringList heard;
        std::unique_ptr<Watch> watch;
        watch = bed.keys.watch({"/a", true, true, 1}, [&](const Result<Event> &event) {
            heard.append(event ? event->node.key : event.error().code);
            watch->pause(); // takes one at a time
        });
        bed.run();
        QCOMPARE(heard, QStringList{"/a/1"});
        (void)bed.apply(put("/a/6", "x"));
        (void)bed.apply(put("/b", "x"));
        bed.run();
        QCOMPARE(heard.size(), 1);
        // What comes while it goes on is neither lost nor told twice.
        for (int i = 2; i <= 8; ++i) {
            watch->resume();
            if (i == 6)
                (void)bed.apply(put("/a/7", "x"));
            watch->resume();
            bed.run();
            if (i == 7)
                (void)bed.apply(put("/a/8", "x"));
            bed.run();
        }
        QCOMPARE(
            heard, (QStringList{"/a/1", "/a/2", "/a/3", "/a/4", "/a/5", "/a/6", "/a/7", "/a/8"}));
        watch->resume();
        bed.run();
        QCOMPARE(heard.size(), 8);
    }

    void eventsOnTheirWayToAStreamThatPausesAreNotLost()
    {
        QD_PROVES("R-52");
        Bed bed;
        QStringList heard;
        std::unique_ptr<Watch> watch;
        watch = bed.keys.watch({"/a", true, true, 0}, [&](const Result<Event> &event) {
            heard.append(event->node.key);
            if (heard.size() == 2)
                watch->pause();
        });
        for (int i = 1; i <= 4; ++i)
            (void)bed.apply(put(QStringLiteral("/a/%1").arg(i), "x"));
        bed.run();
        QCOMPARE(heard, (QStringList{"/a/1", "/a/2"}));
        watch->resume();
        (void)bed.apply(put("/a/5", "x"));
        bed.run();
        QCOMPARE(heard, (QStringList{"/a/1", "/a/2", "/a/3", "/a/4", "/a/5"}));
        (void)bed.apply(put("/a/6", "x"));
        bed.run();
        QCOMPARE(heard.size(), 6);
    }

    void whatLeavesTheWindowBeforeAPausedStreamHasItEndsIt()
    {
        QD_PROVES("R-52", "R-53");
        Bed bed;
        const auto late = bed.watch(QStringLiteral("/a"), true, true);
        const auto quiet = bed.watch(QStringLiteral("/quiet"), true, true);
        late->pause();
        quiet->pause();
        (void)bed.apply(put("/a/missed", "x"));
        for (size_t i = 0; i < WatchHub::kWindow; ++i)
            (void)bed.apply(put("/busy", "x"));
        bed.run();
        QVERIFY(bed.seen.isEmpty());
        late->resume();
        quiet->resume(); // of what has gone nothing was for it
        bed.run();
        QCOMPARE(bed.seen, QStringList{etcdErrorCode(401)});
        (void)bed.apply(put("/a/later", "x"));
        (void)bed.apply(put("/quiet/now", "x"));
        bed.run();
        QCOMPARE(bed.seen, (QStringList{etcdErrorCode(401), "set /quiet/now"}));
    }

    void aPausedStreamHearsAtOnceThatItsStateHasGone()
    {
        Bed bed;
        const auto watch = bed.watch(QStringLiteral("/a"), true, true);
        watch->pause();
        (void)bed.apply(put("/a/missed", "x"));
        Bed other;
        QVERIFY(bed.keys.restore(saved(other.keys)).has_value());
        bed.run();
        QCOMPARE(bed.seen, QStringList{etcdErrorCode(400)});
        watch->resume();
        bed.run();
        QCOMPARE(bed.seen.size(), 1);
    }

    void aSingleWatchTakesOneEventAndAnEndedOneNone()
    {
        Bed bed;
        const auto one = bed.watch(QStringLiteral("/a"), false, false);
        auto ended = bed.watch(QStringLiteral("/a"), false, true);
        (void)bed.apply(put("/a", "1"));
        ended.reset();
        (void)bed.apply(put("/a", "2"));
        bed.run();
        QCOMPARE(bed.seen, QStringList{QStringLiteral("set /a")});
        QCOMPARE(bed.keys.watcherCount(), 0);
    }

    void ofManyWatchersOfAKeyAnyMayLeave()
    {
        Bed bed;
        const QString key = QStringLiteral("/a");
        std::vector<std::unique_ptr<Watch>> all;
        for (int i = 0; i < 10; ++i)
            all.push_back(bed.watch(key, false, i % 2 == 0)); // five stay, five take one event
        for (const size_t leaves : {0, 9, 4, 5})
            all[leaves].reset();
        QCOMPARE(bed.keys.watcherCount(), 6);
        (void)bed.apply(put("/a", "1"));
        all[2].reset(); // with the event on its way
        QCOMPARE(bed.keys.watcherCount(), 2);
        (void)bed.apply(put("/a", "2"));
        bed.run();
        QCOMPARE(bed.seen.size(), 5 + 2);
        all.clear();
        QCOMPARE(bed.keys.watcherCount(), 0);
    }

    void whoWatchesBelowARemovedFolderHearsOfIt()
    {
        Bed bed;
        (void)bed.apply(put("/d/e/f", "x"));
        const auto known = bed.watch(QStringLiteral("/d/e/f"), false, true);
        const auto unknown = bed.watch(QStringLiteral("/d/e/none"), false, true);
        const auto above = bed.watch(QStringLiteral("/d"), true, true);
        WriteRequest remove = put("/d", {});
        remove.kind = Kind::Delete;
        remove.recursive = remove.dir = true;
        QVERIFY(bed.apply(remove).has_value());
        bed.run();
        QCOMPARE(bed.seen, (QStringList{"delete /d", "delete /d"}));
    }

    void theWindowHoldsTheLastThousandEvents()
    {
        QD_PROVES("E148");
        Bed bed;
        for (int i = 1; i <= 1'010; ++i)
            (void)bed.apply(put(QStringLiteral("/k/%1").arg(i), "x"));
        const auto oldest = bed.watch(QStringLiteral("/k"), true, false, 11);
        const auto gone = bed.watch(QStringLiteral("/k"), true, false, 10);
        bed.run();
        QCOMPARE(bed.seen, (QStringList{"set /k/11", etcdErrorCode(401)}));
    }

    void aWatchStandsBeforeItsFirstEventAndNeverWhenItCannot()
    {
        QD_PROVES("E125");
        Bed bed;
        for (int i = 1; i <= 1'010; ++i)
            (void)bed.apply(put("/k", "x"));
        const QString key = QStringLiteral("/k");
        const auto gone = bed.watch({key, false, false, 5, bed.standing()});
        bed.run();
        QCOMPARE(bed.seen, QStringList{etcdErrorCode(401)});
        bed.seen.clear();
        const auto past = bed.watch({key, false, false, 500, bed.standing()});
        QVERIFY(bed.seen.isEmpty());
        bed.run();
        QCOMPARE(bed.seen, (QStringList{"stands", "set /k"}));
        bed.seen.clear();
        const auto next = bed.watch({key, false, false, 0, bed.standing()});
        (void)bed.apply(put("/k", "x"));
        bed.run();
        QCOMPARE(bed.seen, (QStringList{"stands", "set /k"}));
        bed.seen.clear();
        bed.watch({key, false, false, 0, bed.standing()}).reset(); // who has left hears nothing
        bed.run();
        QVERIFY(bed.seen.isEmpty());
    }

    void aSnapshotHoldsTreeHistoryAndTime()
    {
        Bed bed;
        (void)bed.apply(put("/a/b/c", "1"));
        (void)bed.apply(put("/a/t", "2"), 30);
        WriteRequest folder = put("/empty", {});
        folder.dir = true;
        (void)bed.apply(folder, 40);
        Bed other;
        (void)other.apply(put("/old", "x"));
        const auto waiting = other.watch(QStringLiteral("/a"), true, true);
        const QByteArray bytes = saved(bed.keys);
        QVERIFY(other.keys.restore(bytes).has_value());
        QCOMPARE(saved(other.keys), bytes);
        QCOMPARE(other.keys.keyCount(), bed.keys.keyCount());
        QCOMPARE(other.keys.get({QStringLiteral("/a/t")})->node.ttl, std::optional<qint64>(30));
        QCOMPARE(other.keys.get({QStringLiteral("/old")}).error().code, etcdErrorCode(100));
        const auto past = other.watch(QStringLiteral("/a/b/c"), false, false, 1);
        other.run();
        QCOMPARE(other.seen, (QStringList{etcdErrorCode(400), "set /a/b/c"}));
        other.clockUs = bed.clockUs;
        other.passTime(60);
        QVERIFY(!other.keys.get({QStringLiteral("/empty")}).has_value());
    }

    void largeValuesOfASnapshotCanBeCopiedAfterLaterWrites()
    {
        Bed bed;
        QVERIFY(bed.apply(put("/large", QByteArray(100'000, 'a'))));
        QVERIFY(bed.apply(put("/large", QByteArray(DeferredCopies::kMinBytes, 'b'))));
        QVERIFY(bed.apply(put("/small", "c")));
        const QByteArray expected = saved(bed.keys);
        QByteArray bytes;
        DeferredCopies deferred;
        ByteWriter writer(bytes, &deferred);
        bed.keys.save(writer);
        QCOMPARE(deferred.values.size(), size_t(4)); // the key, two events and a previous value
        QVERIFY(bed.apply(put("/large", QByteArray(DeferredCopies::kMinBytes, 'd'))));
        deferred.fill(bytes);
        QCOMPARE(bytes, expected);
    }

    /// Also when it is the last thing in the state: it was dropped then, and nobody was told.
    void aStateThatHoldsAKeyTwiceIsRefused()
    {
        Tree tree;
        QVERIFY(tree.set(QStringLiteral("/a"), false, "1", {}, 0).has_value());
        QByteArray bytes = saved(tree);
        const auto head = qsizetype(sizeof(quint64));
        QVERIFY(Tree().restore(bytes).has_value());
        bytes += bytes.sliced(head);
        QVERIFY(!Tree().restore(bytes).has_value());
    }

    void damagedStatesAreRefused()
    {
        Bed bed;
        (void)bed.apply(put("/a/b", "1"));
        const QByteArray whole = saved(bed.keys);
        for (qsizetype cut = 0; cut < whole.size(); ++cut) {
            Bed other;
            QVERIFY(!other.keys.restore(whole.first(cut)).has_value());
        }
    }
};

QD_TEST_MAIN(TestKeyspace)
#include "tst_keyspace.moc"
