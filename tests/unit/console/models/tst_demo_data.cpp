// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/demo_client.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QRegularExpression>
#include <QTest>

using namespace qd;

namespace {

/// The data file of a feature for which the demo has no code.
constexpr auto kProbeFile = R"({
  "collections": {"probes": [{"name": "a", "zone": "east"}, {"name": "b", "zone": "west"}]},
  "replies": {
    "node.probes": [{"reply": {"items": {"$rows": "probes"}}}],
    "probe.get": [
      {"when": {"name": "a"}, "reply": {"text": "${name} is up", "raw": {"$base64": "AP8="}}},
      {"error": {"code": "not_found", "message": "Unknown probe ${name}"}}
    ]
  },
  "variants": {"hostile": {"collections": {
    "probes": {"1": {"name": {"$repeat": ["x", 3]}}, "2": {"name": "<b>"}}
  }}}
})";

QCborMap oneParam(const char *key, const char *value)
{
    return {{QLatin1String(key), QLatin1String(value)}};
}

Result<QCborMap> awaitReply(session::Client &client, const char *method, const QCborMap &params)
{
    const auto future = client.call(QLatin1String(method), params);
    if (!qd::test::waitFor([&future] { return future.isFinished(); }))
        return fail(code::deadline, QStringLiteral("No reply"));
    return future.result();
}

/// The names of the probes, joined by commas, or the error code.
QString awaitProbes(session::Client &client, const QCborMap &params)
{
    std::optional<QString> outcome;
    const auto probes = client.subscribe(QStringLiteral("probes"), params);
    QObject::connect(probes.get(), &session::Subscription::reset, [&](const QList<QCborMap> &rows) {
        QStringList names;
        for (const QCborMap &row : rows)
            names.append(row.value(QLatin1String("name")).toString());
        outcome = names.join(u',');
    });
    QObject::connect(probes.get(), &session::Subscription::failed, [&](const Error &error) {
        outcome = error.code;
    });
    (void)qd::test::waitFor([&outcome] { return outcome.has_value(); });
    return outcome.value_or(code::deadline);
}

} // namespace

class TestDemoData : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void builtInFilesAreValid()
    {
        QTest::failOnWarning(QRegularExpression(QStringLiteral(".*")));
        const QDir directory(QStringLiteral(":/quarterdeck/demo"));
        QVERIFY(!directory.isEmpty());
        for (const char *variant : {"normal", "hostile", "empty", "loading", "failing"}) {
            demo::DataSet data{QLatin1String(variant)};
            for (const QString &name : directory.entryList(QDir::Files)) {
                QFile file(directory.filePath(name));
                QVERIFY(file.open(QIODevice::ReadOnly));
                const auto added = data.add(file.readAll());
                QVERIFY2(
                    added, qPrintable(name + u' ' + (added ? QString() : added.error().text())));
            }
            const demo::DemoClient client{QLatin1String(variant)}; // warns of an invalid record
        }
    }

    void aFileAddsACollection_data()
    {
        QTest::addColumn<QString>("expected");
        QTest::newRow("normal") << "a,b";
        QTest::newRow("hostile") << "a,xxx,<b>";
        QTest::newRow("empty") << "";
        QTest::newRow("failing") << "denied";
    }
    void aFileAddsACollection()
    {
        QFETCH(QString, expected);
        demo::DemoClient client{QLatin1String(QTest::currentDataTag())};
        QVERIFY(client.dataSet().add(kProbeFile));
        QCOMPARE(awaitProbes(client, {}), expected);
    }

    void aFileAddsRepliesAndStreams()
    {
        demo::DemoClient client(QStringLiteral("normal"));
        QVERIFY(client.dataSet().add(kProbeFile));
        QCOMPARE(awaitProbes(client, oneParam("zone", "west")), QStringLiteral("b"));
        const auto list = awaitReply(client, "node.probes", {});
        QVERIFY(list);
        QCOMPARE(list->value(QLatin1String("items")).toArray().size(), 2);
        const auto found = awaitReply(client, "probe.get", oneParam("name", "a"));
        QVERIFY(found);
        QCOMPARE(found->value(QLatin1String("raw")).toByteArray(), QByteArray::fromHex("00ff"));
        const auto missing = awaitReply(client, "probe.get", oneParam("name", "z"));
        QVERIFY(!missing);
        QCOMPARE(missing.error().code, code::notFound);
        QCOMPARE(missing.error().message, QStringLiteral("Unknown probe z"));

        QByteArray received;
        const auto stream = client.open(QStringLiteral("probe.get"), oneParam("name", "a"));
        connect(stream.get(), &session::ByteStream::received, [&](const QByteArray &bytes) {
            received += bytes;
        });
        connect(stream.get(), &session::ByteStream::ended, [&] { received += '.'; });
        QTRY_COMPARE(received, QByteArray("a is up."));
    }

    void anInvalidFileIsRejectedWhole()
    {
        demo::DataSet data = demo::DataSet::builtIn();
        for (const char *json :
             {"{", "[]", R"({"colections": {}})", R"({"collections": {"nodes": []}})",
              R"({"collections": {"probes": [{}]}, "replies": {"probe.get": {}}})"})
            QVERIFY2(!data.add(json), json);
        QVERIFY(data.rows(QStringLiteral("probes")).isEmpty());
        QCOMPARE(data.rows(QStringLiteral("nodes")).size(), 3);
    }
};

QD_TEST_MAIN(TestDemoData)
#include "tst_demo_data.moc"
