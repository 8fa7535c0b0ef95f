// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/admission.h"
#include "agent/cluster/control/worker_directory.h"
#include "shared/base/release.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"

#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::control;

namespace {

struct FixedVoters : Membership {
    QList<Member> members() const override { return all; }
    void admit(const NewMember &, std::function<void(Result<Admitted>)> done) override
    {
        done(Admitted());
    }
    void remove(const QString &, std::function<void(Result<void>)> done) override { done({}); }
    void promote(const QString &, std::function<void(Result<void>)> done) override { done({}); }
    void transferLeadership(const QString &id, std::function<void(Result<QString>)> done) override
    {
        done(id);
    }

    QList<Member> all{{"v1", "voter", "10.0.0.1", 7443, "1"}};
};

struct DirectoryFixture {
    DirectoryFixture() { directory.start(); }
    void
    save(const QString &id, const QString &name, const QString &address, bool mustExist = false)
    {
        const WorkerRecord record{.name = name, .address = address, .key = "key of " + id};
        directory.save(id, record, mustExist).spawn(&directory, [this](const Result<void> &saved) {
            outcomes.append(saved ? QStringLiteral("saved") : saved.error().message);
        });
    }

    QTemporaryDir folder;
    test::SingleStore store{folder.path()};
    FixedVoters voters;
    QStringList outcomes;
    WorkerDirectory directory{store.store(), voters};
};

} // namespace

class TestWorkerDirectory : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void oneOfSeveralSimultaneousJoinsGetsAName()
    {
        DirectoryFixture fixture;
        fixture.save("a", "web-1", "10.0.0.2");
        fixture.save("b", "WEB_1", "10.0.0.3");
        fixture.save("c", "web-1", "10.0.0.4");
        QTRY_COMPARE(fixture.outcomes.size(), 3);
        QCOMPARE(fixture.outcomes.count("saved"), 1);
        QCOMPARE(fixture.directory.members().size(), 2);
    }

    void aRemovedWorkerCannotWriteItselfBack()
    {
        DirectoryFixture fixture;
        fixture.save("a", "web", "10.0.0.2", true);
        QTRY_COMPARE(fixture.outcomes.size(), 1);
        QVERIFY(fixture.outcomes.first() != "saved");
        QVERIFY(fixture.directory.records().isEmpty());
    }

    void aNodeThatChangesItsRoleIsListedOnce()
    {
        DirectoryFixture fixture;
        fixture.save("a", "web", "10.0.0.2");
        QTRY_COMPARE(fixture.outcomes, QStringList{"saved"});
        for (const bool learner : {true, false}) {
            fixture.voters.all.resize(1);
            fixture.voters.all.append({"a", "web", "10.0.0.2", 7443, "2", learner});
            QCOMPARE(fixture.directory.members().size(), 2);
            QCOMPARE(fixture.directory.members().last().worker, learner);
        }
    }

    void aNodeThatNamesNoReleaseCannotJoin()
    {
        rpc::Caller newcomer;
        const auto refused = requireJoinableRelease(newcomer);
        QVERIFY(!refused);
        QCOMPARE(refused.error().code, code::unsupported);
        newcomer.release = thisRelease();
        QVERIFY(requireJoinableRelease(newcomer));
    }
};

QD_TEST_MAIN(TestWorkerDirectory)
#include "tst_worker_directory.moc"
