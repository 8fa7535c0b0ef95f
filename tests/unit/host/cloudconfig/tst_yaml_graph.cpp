// SPDX-License-Identifier: GPL-3.0-or-later
// Anchors, tags and the limits of the YAML reader.
#include "shared/formats/yaml/yaml_graph.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;

class TestYamlGraph : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void anAliasMeansTheLatestAnchor()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 200; ++round) {
            QByteArray text;
            QByteArrayList expected;
            QHash<int, QByteArray> latest;
            for (int item = 0; item < 30; ++item) {
                const int anchor = random.bounded(4);
                const QByteArray name = 'a' + QByteArray::number(anchor);
                if (latest.contains(anchor) && random.bounded(2) == 0) {
                    text += "- *" + name + '\n';
                } else {
                    latest[anchor] = QByteArray::number(item);
                    text += "- &" + name + ' ' + latest[anchor] + '\n';
                }
                expected.append(latest[anchor]);
            }
            const YamlNode root = readYaml(text).value();
            QByteArrayList found;
            for (const YamlNode &item : root.items)
                found.append(item.text);
            QCOMPARE(found, expected);
        }
    }

    void aNoBreakSpaceIsNamedUnlessItIsText()
    {
        const auto read = [](QByteArray text) { return readYaml(text.replace("~", "\xc2\xa0")); };
        for (const char *text :
             {"a:\n~~b: 1\n", "a:\n  b:~1\n", "a:\n  -~b\n", "a: 1\n ~b: 2\n", "a: 1\nb:~2\nc: 3\n",
              "a:\n  - ~b: 1\n"}) {
            const auto root = read(text);
            QVERIFY2(!root && root.error().problem.contains("no-break space"), text);
            QCOMPARE(root.error().line, 2);
        }
        for (const char *text :
             {"a: 10~km\n", "a: ~\n", "a: Note:~b\n", "- '~'\n", "a: |\n  ~b:~c\n", "# ~\na: 1\n"})
            QVERIFY2(read(text), text);
    }

    void invalidAliasesAreNamed()
    {
        QCOMPARE(readYaml("a: *b\n").error().problem, QString("found undefined alias"));
        QCOMPARE(readYaml("&a [*a]").error().problem, QString("anchor 'a' value contains itself"));
    }

    void aTagOverridesTheQuotingStyle()
    {
        const YamlNode root = readYaml("[!!str null, !!str 5, !!int '5', !!null '', null]").value();
        QCOMPARE(root.items[0].kind, YamlNode::Kind::Scalar);
        QCOMPARE(root.items[0].text, QByteArray("null"));
        QCOMPARE(root.items[1].guess, YamlNode::Guess::Text);
        QCOMPARE(root.items[2].guess, YamlNode::Guess::Integer);
        QCOMPARE(root.items[3].kind, YamlNode::Kind::Nothing);
        QCOMPARE(root.items[4].kind, YamlNode::Kind::Nothing);
    }

    void depthCountsThroughAliases()
    {
        const auto nested = [](qsizetype depth, const QByteArray &inner) -> QByteArray {
            return QByteArray(depth, '[') + inner + QByteArray(depth, ']');
        };
        QVERIFY(readYaml(nested(kMaxYamlDepth, "x")));
        QVERIFY(readYaml(nested(kMaxYamlDepth + 1, "x")).error().detail.contains("100 levels"));
        const QByteArray anchor = "- &a " + nested(60, "x") + "\n- ";
        QVERIFY(readYaml(anchor + nested(39, "*a")));
        QVERIFY(!readYaml(anchor + nested(40, "*a")));
    }
};

QD_TEST_MAIN(TestYamlGraph)
#include "tst_yaml_graph.moc"
