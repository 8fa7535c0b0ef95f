// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;

namespace {

/// The documents as JSON, or the error's code and line.
QByteArray outcome(const QByteArray &text)
{
    const auto documents = parseYamlDocuments(text);
    if (!documents)
        return (documents.error().code + ' ' + documents.error().detail["line"]).toUtf8();
    QByteArray out;
    for (const QJsonObject &document : *documents)
        out += toCompactJson(document);
    return out.replace('"', '\'');
}

QString randomText(QRandomGenerator &random)
{
    static const QStringList pieces =
        QString("a,0,1,.,e,x,_,-,?,:, ,#,\n,\n,\t,\r,',\",\\,|,[,{,%,~,<<,no,null,---,...,é,😀,"
                "\u2028,\u0085,\ufeff,.inf,2026-01-02")
            .split(u',');
    QString text;
    for (int count = random.bounded(5); count > 0; --count)
        text += pieces[random.bounded(int(pieces.size()))];
    return text;
}

QJsonValue randomValue(QRandomGenerator &random, int depth)
{
    const int choice = random.bounded(depth > 0 ? 10 : 6);
    if (choice == 0)
        return QJsonArray{QJsonValue(), true, -7, 0.25, 1e100, qint64(1) << 62}.at(
            random.bounded(6));
    if (choice < 6)
        return randomText(random);
    QJsonArray items;
    QJsonObject object;
    for (int count = random.bounded(4); count > 0; --count) {
        items.append(randomValue(random, depth - 1));
        object.insert(randomText(random), items.last());
    }
    return choice < 8 ? QJsonValue(items) : object;
}

} // namespace

class TestKubeYaml : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void scalarsAreTypedAsByKubectl()
    {
        QCOMPARE(
            outcome("a: [yes, Off, n, ~, 0644, 0o17, 0x1F, -0b11, 1_000, 08, 1e3, .5]"),
            "{'a':[true,false,false,null,420,15,31,-3,1000,8,1000,0.5]}");
        QCOMPARE(
            outcome(
                "a: ['1', !!str 2, !!int '3', 1:30, 2026-01-02, 1.2.3, 100m, yEs, !!binary aGk=]"),
            "{'a':['1','2',3,'1:30','2026-01-02','1.2.3','100m','yEs','hi']}");
        QCOMPARE(outcome("{on: 1, 80: 2, a-b: 3, a-b: 4}"), "{'80':2,'a-b':4,'true':1}");
    }

    void documentsAndEncodings()
    {
        QCOMPARE(
            outcome("\xef\xbb\xbf%YAML 1.1\r\n---\r\na: |\r\n  x\r\n--- # empty\r\n--- {b: "
                    "1}\n...\nc: 2"),
            "{'a':'x\\n'}{'b':1}{'c':2}");
        QCOMPARE(outcome("{\n\t\"a\":\t\"\\ud83d\\ude00}\"\n}{\"b\":1}"), "{'a':'😀}'}{'b':1}");
        QCOMPARE(outcome("# nothing\n"), "");
        QCOMPARE(
            outcome("a: &a {p: 1, q: 1}\nb: {p: 2, <<: [*a, {q: 3, r: 3}]}"),
            "{'a':{'p':1,'q':1},'b':{'p':2,'q':1,'r':3}}");
    }

    void errorsNameTheLine()
    {
        QCOMPARE(outcome("a: 1\n---\nb: 1\n c: 2\n"), "bad_input 4");
        QCOMPARE(outcome("a: 1\n---\n- 1\n"), "bad_input 3");
        QCOMPARE(outcome("a: 1\nb: .inf\n"), "bad_input 2");
        QCOMPARE(outcome("[a]: 1\n"), "bad_input 1");
        QCOMPARE(
            outcome(QByteArray(
                "\xff\xfe"
                "a\0",
                4)),
            "bad_input 1");
    }

    void sizeAndExpansionAreLimited()
    {
        QCOMPARE(outcome(QByteArray(kMaxManifestBytes + 1, ' ')), "limit 1");
        QCOMPARE(outcome("a: " + QByteArray(200, '[')), "limit 1");
        const QByteArray large = "---\na: &a " + QByteArray(100'000, 'x') + "\nb: [" +
                                 QByteArray("*a,").repeated(200) + "]\n";
        QVERIFY(parseYamlDocuments(large));
        QCOMPARE(outcome(large + large), "limit 4");
    }

    void printsAsKubectl()
    {
        const QByteArray text = "a:\n- b: \"1\"\n  c:\n  - - x\n- {}\nd: |\n  one\n\n  two\n"
                                "e:\n  f: 'a: b'\n  g: \"2026-01-02T03:04:05Z\"\n  h: --flag\n";
        QCOMPARE(toYaml(parseYamlDocuments(text).value().first()), QString(text));
    }

    void printedObjectsReadBack()
    {
        QRandomGenerator random(18);
        for (int round = 0; round < 3000; ++round) {
            const QString key = round % 100 == 0 ? QString(2000, u'k') : randomText(random);
            const QJsonObject object{{key, randomValue(random, 3)}};
            const QByteArray text = toYaml(object).toUtf8();
            QVERIFY2(parseYamlDocuments(text) == QList{object}, text + outcome(text));
        }
    }
};

QD_TEST_MAIN(TestKubeYaml)
#include "tst_kube_yaml.moc"
