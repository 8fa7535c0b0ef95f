// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/local_rows.h"
#include "shared/protocol/model/node.h"
#include "tests/support/proof.h"

#include <QTest>
#include <QTimer>

using namespace qd;

namespace {

constexpr int kRowCount = 10'000;
constexpr api::Collection<Node> kTestNodes{"nodes", "id", ""};

/// A collection of nodes and its reader.
struct Reader {
    Reader()
    {
        methods.addCollection(QStringLiteral("nodes"), nodes);
        for (int i = 0; i < kRowCount; ++i)
            add(QString::number(i));
    }
    void add(const QString &id)
    {
        Node node;
        node.id = id;
        nodes.set(node);
    }
    /// Calls `eachTurn` in every turn of the event loop until the refresh has ended.
    bool refresh(const std::function<void()> &eachTurn)
    {
        QEventLoop loop;
        QTimer turns;
        QObject::connect(&turns, &QTimer::timeout, &loop, eachTurn);
        turns.start(0);
        bool isRead = false;
        rows.refresh().spawn(&loop, [&](const Result<void> &result) {
            isRead = result.has_value();
            QTimer::singleShot(0, &loop, &QEventLoop::quit);
        });
        loop.exec();
        return isRead;
    }

    rpc::Collection<Node> nodes{&Node::id};
    rpc::Methods methods;
    control::LocalRows<Node> rows{methods, kTestNodes};
};

} // namespace

class TestLocalRows : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void anIdleAgentDecodesSmallBatches()
    {
        Reader reader;
        QSet<qsizetype> sizesSeen;
        QVERIFY(reader.refresh([&] { sizesSeen.insert(reader.rows.rows().size()); }));
        QCOMPARE(reader.rows.rows().size(), kRowCount);
        QVERIFY2(sizesSeen.size() > kRowCount / 500, qPrintable(QString::number(sizesSeen.size())));
    }

    void aBusyAgentDecodesLargeBatches()
    {
        Reader reader;
        QSet<qsizetype> sizesSeen;
        QVERIFY(reader.refresh([&] {
            sizesSeen.insert(reader.rows.rows().size());
            QTest::qSleep(100); // other work
        }));
        QCOMPARE(reader.rows.rows().size(), kRowCount);
        QVERIFY2(sizesSeen.size() < kRowCount / 500, qPrintable(QString::number(sizesSeen.size())));
    }

    void changesBetweenBatchesAreReadByTheNextRefresh()
    {
        Reader reader;
        int changes = 0;
        QVERIFY(reader.refresh([&] {
            if (reader.rows.rows().isEmpty())
                return;
            reader.nodes.remove(reader.nodes.keys().first()); // already decoded
            reader.nodes.remove(reader.nodes.keys().last());  // not yet decoded
            reader.add(QStringLiteral("5-%1").arg(++changes));
        }));
        QVERIFY(changes > 1);
        QVERIFY(reader.refresh([] {}));
        QCOMPARE(reader.rows.rows().keys(), reader.nodes.keys());
    }
};

QD_TEST_MAIN(TestLocalRows)
#include "tst_local_rows.moc"
