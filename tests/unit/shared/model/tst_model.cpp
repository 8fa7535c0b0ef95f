// SPDX-License-Identifier: GPL-3.0-or-later
// What the nouns say of themselves, in every program alike.
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/node.h"
#include "tests/support/proof.h"

using namespace qd;

class TestModel : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aRolloutIsOfCopiesOrOfInstances()
    {
        const auto isOfCopies = [](FleetTask::Kind kind, const char *id) {
            FleetTask task;
            task.kind = kind;
            task.id = QString::fromLatin1(id);
            return task.isOfCopies();
        };
        QVERIFY(isOfCopies(FleetTask::Kind::Rollout, "log.service"));
        QVERIFY(isOfCopies(FleetTask::Kind::Rollout, "log@a.b.service"));
        QVERIFY(!isOfCopies(FleetTask::Kind::Rollout, "web@.service"));
        QVERIFY(!isOfCopies(FleetTask::Kind::Failover, "log.service"));
    }

    void aNodeIsShownAndMeantByItsNameOrItsId()
    {
        Node node;
        node.id = QStringLiteral("1b26fa1d") + QString(24, u'0');
        QCOMPARE(shownName(node.name, node.id), QStringLiteral("1b26fa1d"));
        node.name = QStringLiteral("node-2");
        QCOMPARE(shownName(node.name, node.id), node.name);
        for (const QString &word : {node.name, node.id, QStringLiteral("1b26")})
            QVERIFY2(isNamed(node, word), qPrintable(word));
        for (const char *word : {"1b2", "26fa", "node", ""})
            QVERIFY2(!isNamed(node, QString::fromLatin1(word)), word);
    }

    void aNodesStateSaysWhetherItTakesUnits()
    {
        Node node;
        node.state = Node::State::Ready;
        QCOMPARE(node.stateText(), QStringLiteral("Ready"));
        node.cordon = Node::Cordon::Draining;
        QCOMPARE(node.stateText(), QStringLiteral("Ready, draining"));
    }
};

QD_TEST_MAIN(TestModel)
#include "tst_model.moc"
