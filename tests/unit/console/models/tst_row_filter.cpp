// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/object_store.h"
#include "console/models/common/cluster_models.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::models;

namespace {

QCborMap filterNode(const QString &name, const QString &disk, int units)
{
    Node node;
    node.id = node.name = name;
    node.address = name + ":4001";
    node.unitCount = units;
    if (!disk.isEmpty())
        node.metadata.insert("disk", disk);
    return codec::toCbor(node);
}

struct FilteredNodes : NodesModel {
    FilteredNodes()
    {
        attach(std::unique_ptr<session::Subscription>(source));
        Q_EMIT source->reset(rows);
        setColumnTitles({{"Node", Name}, {"Unit total", 4}}, this);
    }
    QString shown() const
    {
        QStringList keys;
        for (int row = 0; row < count(); ++row)
            keys.append(keyAt(row));
        return keys.join(u' ');
    }
    session::Subscription *source = new session::Subscription;
    QList<QCborMap> rows{
        filterNode("db1", "ssd", 10), filterNode("web1", "fast hdd", 3), filterNode("web2", "", 0)};
};

} // namespace

class TestRowFilter : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void everyKindOfTermSelectsItsRows()
    {
        const QMap<QString, QString> cases{
            {"WEB 1:", "web1"},         {"!web", "db1"},
            {"db|web2", "db1 web2"},    {"\"fast hdd\"", "web1"},
            {"\"hdd fast", ""},         {"/^web\\d$/ !/2/", "web1"},
            {"node:eb", "web1 web2"},   {"node=web", ""},
            {"node:/1$/", "db1 web1"},  {"disk=SSD|x", "db1"},
            {"disk!=ssd", "web1 web2"}, {"disk=\"fast hdd\"", "web1"},
            {"unit-total>3", "db1"},    {"unitCount<=3 unitCount>0", "web1"},
            {"web2:4001", "web2"},      {"! unitCount>", "db1 web1 web2"}};
        FilteredNodes nodes;
        for (auto one = cases.begin(); one != cases.end(); ++one) {
            for (qsizetype typed = 0; typed <= one.key().size(); ++typed)
                nodes.setFilter(one.key().left(typed));
            QCOMPARE(one.key() + " -> " + nodes.shown(), one.key() + " -> " + *one);
            QCOMPARE(nodes.filterError(), "");
        }
        const auto size = [](const QString &) { return QStringList{"1.5 GiB"}; };
        QVERIFY(RowFilter::parse("size>900MiB size<2gb")->matches({}, size));
    }

    void anInvalidOrCostlyFilterShowsNoRows()
    {
        FilteredNodes nodes;
        Q_EMIT nodes.source->changed({filterNode(QString(60, u'a') + "-b", "", 0)}, {});
        const QMap<QString, QString> cases{
            {"/web(/", "missing closing parenthesis"},
            {"unitCount>many", "Invalid number"},
            {"!/^(a|aa)+b/", "takes too long"},
            {QString(1001, u'w'), "longer than 1000"}};
        for (auto one = cases.begin(); one != cases.end(); ++one) {
            nodes.setFilter(one.key());
            QVERIFY2(nodes.filterError().contains(*one), qPrintable(one.key()));
            QCOMPARE(nodes.count(), 0);
        }
        nodes.setFilter("w");
        QVERIFY(nodes.shown().endsWith("web1 web2"));
    }

    void theResultDoesNotDependOnEarlierFilters()
    {
        const QStringList parts{"w", "eb", "1", " ", "!", "|", "/", "\"", "disk", ":", "=", "s"};
        QRandomGenerator random(20);
        FilteredNodes nodes;
        QString text;
        for (int step = 0; step < 2000; ++step) {
            text =
                random.bounded(3) ? text + parts[random.bounded(12)] : text.left(text.size() / 2);
            nodes.setFilter(text);
            QCOMPARE(text + nodes.shown(), text + nodes.matching(text, 9).join(u' '));
        }
    }

    void theSelectionFollowsKeysAndOmitsHiddenRows()
    {
        FilteredNodes nodes;
        nodes.select(1, 0, true);
        nodes.setFilter("web");
        QCOMPARE(nodes.selectedKeys(), QStringList{"web1"});
        nodes.setFilter({});
        std::reverse(nodes.rows.begin(), nodes.rows.end());
        Q_EMIT nodes.source->reset(nodes.rows);
        QCOMPARE(nodes.selectedKeys().join(u' '), "db1 web1");
        Q_EMIT nodes.source->changed({}, {"db1"});
        nodes.flush();
        Q_EMIT nodes.source->changed({filterNode("new", "", 0)}, {}); // reuses the slot
        nodes.flush();
        QCOMPARE(nodes.selectedKeys(), QStringList{"web1"});
    }

    void theRowDecoderAgreesWithTheCodec()
    {
        codec::RowDecoder decoder(Unit::staticMetaObject);
        QRandomGenerator random(20);
        for (int i = 0; i < 5000; ++i) {
            Unit unit;
            unit.name = QString(random.bounded(300), i % 9 ? u'x' : u'é');
            unit.mainPid = int(random.generate()) >> random.bounded(32);
            unit.since = QDateTime::fromMSecsSinceEpoch(random.generate(), Qt::UTC);
            unit.global = i % 3 == 0;
            QByteArray bytes = codec::toCbor(unit).toCborValue().toCbor();
            if (i % 2 == 1)
                bytes[random.bounded(int(bytes.size()))] = char(random.generate());
            QCborParserError error;
            QCborValue value = QCborValue::fromCbor(bytes, &error);
            if (error.error != QCborError::NoError)
                value = {};
            const auto expected = codec::fromCbor<Unit>(value.toMap());
            Unit decoded;
            QCOMPARE(bool(decoder.decode(&decoded, bytes)), value.isMap() && expected);
            QVERIFY(!value.isMap() || !expected || decoded == *expected);
        }
    }

    void theObjectStoreReturnsPackedObjectsUnchanged()
    {
        QRandomGenerator random(20);
        kubeclient::ObjectStore store;
        QList<QJsonObject> objects;
        for (int i = 0; i < kubeclient::ObjectStore::kMaxParsed + 500; ++i) {
            QJsonObject object;
            for (int field = random.bounded(5); field >= 0; --field)
                object[QString::number(random.bounded(4))] =
                    QString(random.bounded(3) * 251, u'a') + QString(random.bounded(3), u',');
            store.insert(QString::number(i), object);
            objects.append(object);
        }
        for (qsizetype i = 0; i < objects.size(); ++i)
            QCOMPARE(store.take(QString::number(i)), objects[i]);
        QVERIFY(store.isEmpty());
    }
};

QD_TEST_MAIN(TestRowFilter)
#include "tst_row_filter.moc"
