// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"
#include "shared/net/rpc/unknown_method.h"
#include "tests/support/log_store.h"
#include "tests/support/proof.h"

using namespace qd;

namespace {

struct Fixture {
    test::ManualClock clock;
    test::SharedLog log{clock};
    test::LogStore store{log};
};

template <class T>
Result<T> finish(Task<T> task)
{
    std::optional<Result<T>> result;
    QObject owner;
    std::move(task).spawn(&owner, [&](const Result<T> &value) { result = value; });
    if (!QTest::qWaitFor([&] { return result.has_value(); }))
        return fail(code::deadline, "The task did not finish");
    return *result;
}

template <class T>
QString codeOf(Task<T> task)
{
    const auto result = finish(std::move(task));
    return result ? QString() : result.error().code;
}

} // namespace

class TestStoreClient : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void readsAndWrites()
    {
        Fixture f;
        const auto create = store::createRequest("/a/b/c", "1", 60);
        QVERIFY(finish(store::write(f.store, create)));
        QCOMPARE(codeOf(store::write(f.store, create)), code::keyExists);
        const auto stale = store::ifUnchanged(store::deleteRequest("/a/b/c"), 99);
        QCOMPARE(codeOf(store::write(f.store, stale)), code::compareFailed);
        QVERIFY(finish(store::quorumGet(f.store, "/a"))->node.children.at(0).children.empty());
        QVERIFY(finish(store::quorumList(f.store, "/a"))->node.children.at(0).children.at(0).ttl);
        const auto missing = finish(store::quorumGet(f.store, "/x"));
        QVERIFY(isKeyNotFound(missing));
        QCOMPARE(store::storeIndex(missing), f.store.index());
    }

    void editRetriesLostRaces()
    {
        Fixture f;
        int races = 2;
        const auto append = [&](const Result<QByteArray> &stored) -> Result<QByteArray> {
            if (races-- > 0)
                f.store.put("/k", "other");
            return QByteArray(stored.value_or(QByteArray()) + '+');
        };
        QVERIFY(finish(store::editKey(f.store, "/k", append)));
        QCOMPARE(f.store.value("/k"), QByteArray("other+"));

        races = 4;
        store::EditOptions options{.maxAttempts = 2};
        QCOMPARE(codeOf(store::editKey(f.store, "/k", append, options)), code::compareFailed);
        options.exhausted = fail(code::conflict, "Too many changes").value();
        QCOMPARE(codeOf(store::editKey(f.store, "/k", append, options)), code::conflict);
        QCOMPARE(races, 0);
    }

    void editWritesNothingIfUnchangedOrFailed()
    {
        Fixture f;
        const auto keep = [](const Result<QByteArray> &stored) { return stored; };
        QCOMPARE(codeOf(store::editKey(f.store, "/k", keep)), code::keyNotFound);
        f.store.put("/k", "1");
        QVERIFY(finish(store::editKey(f.store, "/k", keep)));
        f.store.setConnected(false);
        QCOMPARE(codeOf(store::editKey(f.store, "/k", keep)), code::noLeader);
        QCOMPARE(f.log.commands().size(), size_t(1));
    }

    void keyMirrorReportsPutsAndRemovals()
    {
        Fixture f;
        QString calls;
        store::KeyMirror mirror(
            f.store, "/a/b",
            {.put = [&](const store::Node &node) { calls += '+' + node.key; },
             .remove = [&](const QString &key) { calls += '-' + key; },
             .changed = [&] { calls += ';'; }});
        f.store.put("/a/b/c", "1");
        mirror.start();
        QTRY_COMPARE(calls, "-/a/b+/a/b+/a/b/c;");
        calls.clear();
        f.store.put("/a/b/d", "2");
        f.store.remove("/a/b/c");
        f.store.remove("/a");
        QTRY_COMPARE(calls, "+/a/b/d;-/a/b/c;-/a/b;");
    }

    void recognizesUnknownMethods()
    {
        Error error = rpc::unknownMethodError("method", "a.b");
        QCOMPARE(error.message, "There is no method \"a.b\".");
        QVERIFY(rpc::isUnknownMethod(error));
        error.detail.clear();
        QVERIFY(!rpc::isUnknownMethod(error));
    }
};

QD_TEST_MAIN(TestStoreClient)
#include "tst_store_client.moc"
