// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/client/mirror.h"
#include "tests/support/log_store.h"
#include "tests/support/proof.h"

using namespace qd;

namespace {

/// Offers only the asynchronous calls, as a remote store does.
class RemoteStore final : public store::StoreClient {
public:
    explicit RemoteStore(store::StoreClient &target)
        : m_target(target)
    {
    }

    int listings = 0;
    int listingsToFail = 0;
    std::function<void()> afterListing; ///< runs between the read and its response

    void get(const store::GetRequest &request, store::EventHandler done) override
    {
        ++listings;
        m_target.get(request, [this, done](const Result<store::Event> &listing) {
            if (afterListing)
                afterListing();
            done(listingsToFail-- > 0 ? Result<store::Event>(unavailable()) : listing);
        });
    }
    void write(const store::WriteRequest &request, store::EventHandler done) override
    {
        m_target.write(request, std::move(done));
    }
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override
    {
        return m_target.watch(request, std::move(handler));
    }
    Result<store::Event> getLocal(const store::GetRequest &) const override
    {
        return unavailable();
    }
    Result<quint64> walkLocal(const store::GetRequest &, store::NodeVisitor &) const override
    {
        return unavailable();
    }
    Result<store::History> history(const QString &, bool) const override { return unavailable(); }
    bool isLeader() const override { return false; }

private:
    static tl::unexpected<Error> unavailable() { return fail(code::unreachable, "unavailable"); }

    store::StoreClient &m_target;
};

/// A mirror of /app that records its callbacks.
struct Fixture {
    test::ManualClock clock;
    test::SharedLog log{clock};
    test::LogStore local{log};
    RemoteStore remote{local};
    QStringList calls;
    std::unique_ptr<store::Mirror> mirror;

    explicit Fixture(bool emptyOnError = false)
    {
        store::Mirror::Callbacks callbacks;
        callbacks.reset = [this](const store::Node *root) {
            calls.append(root ? QStringLiteral("reset %1").arg(root->children.size()) : "absent");
        };
        callbacks.changed = [this](const store::Event &event) {
            calls.append((store::isRemoval(event) ? "remove " : "put ") + event.node.key);
        };
        callbacks.interrupted = [this](const Error &) { calls.append("interrupted"); };
        mirror = std::make_unique<store::Mirror>(
            remote,
            store::Mirror::Options{.key = "/app", .retryDelayMs = 1, .emptyOnError = emptyOnError},
            callbacks);
    }
};

} // namespace

class TestMirror : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void listsThenWatches()
    {
        Fixture f;
        f.local.put("/app/a", "1");
        f.mirror->start();
        QVERIFY(!f.mirror->isReady());
        QTRY_VERIFY(f.mirror->isReady());
        f.local.put("/other", "1");
        f.local.put("/app/dir/b", "2");
        f.local.remove("/app/dir");
        QTRY_COMPARE(f.calls, (QStringList{"reset 1", "put /app/dir/b", "remove /app/dir"}));
        QCOMPARE(f.mirror->index(), f.local.index());
    }

    void missingKeyIsEmptyAndOldEventsAreNotReplayed()
    {
        Fixture f;
        f.local.put("/app/old", "1");
        f.local.remove("/app");
        f.mirror->start();
        QTRY_VERIFY(f.mirror->isReady());
        f.local.put("/app/a", "1");
        QTRY_COMPARE(f.calls, (QStringList{"absent", "put /app/a"}));
    }

    void writeBetweenListAndWatchIsNotLost()
    {
        Fixture f;
        f.local.put("/app/a", "1");
        f.remote.afterListing = [&f] { f.local.put("/app/b", "2"); };
        f.mirror->start();
        QTRY_COMPARE(f.calls, (QStringList{"reset 1", "put /app/b"}));
    }

    void failedListingIsRetried()
    {
        Fixture f;
        f.local.put("/app/a", "1");
        f.remote.listingsToFail = 2;
        f.mirror->start();
        QTRY_COMPARE(f.calls, QStringList{"reset 1"});
        QCOMPARE(f.remote.listings, 3);
    }

    void failedListingCanCountAsEmpty()
    {
        Fixture f(true);
        f.remote.listingsToFail = 1;
        f.mirror->start();
        QTRY_COMPARE(f.calls, QStringList{"absent"});
        QCOMPARE(f.remote.listings, 1);
    }

    void listsAgainAfterTheWatchEnds()
    {
        Fixture f;
        f.mirror->start();
        QTRY_VERIFY(f.mirror->isReady());
        f.local.restoreFromSnapshot();
        f.local.put("/app/a", "1");
        QTRY_COMPARE(f.calls, (QStringList{"absent", "interrupted", "reset 1"}));
        f.local.put("/app/b", "2");
        QTRY_COMPARE(f.calls.last(), QStringLiteral("put /app/b"));
    }

    void startsFromAnExistingListing()
    {
        Fixture f;
        f.local.put("/app/a", "1");
        f.mirror->startFrom(f.local.getLocal(f.mirror->listRequest()));
        QCOMPARE(f.calls, QStringList{"reset 1"});
        QCOMPARE(f.remote.listings, 0);
    }

    void responseAfterDestructionIsIgnored()
    {
        Fixture f;
        f.remote.afterListing = [&f] { f.mirror.reset(); };
        f.mirror->start();
        QTRY_VERIFY(!f.mirror);
        QVERIFY(f.calls.isEmpty());
    }
};

QD_TEST_MAIN(TestMirror)
#include "tst_mirror.moc"
