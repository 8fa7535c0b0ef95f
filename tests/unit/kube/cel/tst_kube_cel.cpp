// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/regex.h"
#include "agent/kube/kinds/expressions.h"
#include "agent/kube/schema/validation_rules.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <QFile>
#include <QTest>

using namespace qd;
using namespace qd::kube;

namespace {

/// "true", "false" or the error.
QString outcomeOf(const QString &expression)
{
    cel::Session session;
    if (const auto checked = session.check(expression, {}); !checked)
        return checked.error().text();
    const cel::Value value =
        session.evaluate(expression, [](const QString &) { return std::nullopt; });
    return value.isError() ? value.text : QString(value.isTrue() ? "true" : "false");
}

/// Expands each "@" with one of the rules, and at the bottom with one of the leaves.
QString generated(Random &random, const QStringList &rules, const QStringList &leaves, int depth)
{
    const QStringList &choices = depth == 0 ? leaves : rules;
    QString text;
    for (const QChar c : choices[qsizetype(random.below(choices.size()))])
        text += c == u'@' ? generated(random, rules, leaves, depth - 1) : QString(c);
    return text;
}

QJsonObject schemaWithRule(const QString &rule, const char *field = "properties.a.type")
{
    QJsonObject schema{
        {"type", "object"}, {"x-kubernetes-validations", QJsonArray{QJsonObject{{"rule", rule}}}}};
    setAt(schema, field, "integer");
    return schema;
}

/// The numbers of errors and warnings.
using Counts = std::pair<qsizetype, qsizetype>;

Counts definitionFindings(const QJsonObject &schema, const QJsonObject &previous)
{
    const auto definitionOf = [](const QJsonObject &root) {
        QJsonObject version;
        setAt(version, "schema.openAPIV3Schema", root);
        return QJsonObject{{"spec", QJsonObject{{"versions", QJsonArray{version}}}}};
    };
    admission::Findings findings;
    kinds::checkDefinitionRules({findings, definitionOf(schema)}, definitionOf(previous));
    return {findings.strictErrors.size(), findings.warnings.size()};
}

Counts objectFindings(const QString &rule, const QJsonObject &object, const QJsonObject &previous)
{
    QList<FieldError> errors;
    const QStringList warnings =
        schema::applyValidationRules(schemaWithRule(rule), object, previous, errors);
    return {errors.size(), warnings.size()};
}

} // namespace

class TestKubeCel : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void expressions_data()
    {
        QTest::addColumn<QString>("line");
        QFile file(qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/kube/cel/expressions.txt");
        QVERIFY(file.open(QIODevice::ReadOnly));
        for (const QByteArray &line : file.readAll().trimmed().split('\n')) {
            if (!line.startsWith('#'))
                QTest::newRow(line.constData()) << QString::fromUtf8(line);
        }
    }

    void expressions()
    {
        QFETCH(QString, line);
        const QStringList parts = line.split(" => ");
        const QString outcome = outcomeOf(parts[0]);
        QVERIFY2(
            parts.size() == 1 ? outcome == u"true" : outcome.contains(parts[1]),
            qPrintable(outcome));
    }

    void sizeAndDepthAreLimited()
    {
        for (const char *part : {"(", "[", "{1:", "1+", "a.", "f(", "a?b:", "a.all(x,"})
            QVERIFY2(outcomeOf(QString(part).repeated(2000)).contains("recursion depth"), part);
        QVERIFY(outcomeOf(QString(cel::kMaxExpressionLength + 1, u' ')).contains("longer than"));
        QVERIFY(
            outcomeOf("[1]" + QString(".map(x, [[[x]]])").repeated(100)).contains("too deeply"));
        QVERIFY(outcomeOf("['a']" + QString(".map(x, x + x)").repeated(60)).contains("cost limit"));
        QVERIFY(outcomeOf("''.matches('" + QString(5000, u'(') + "')").contains("invalid matches"));
        QVERIFY(outcomeOf("''.matches('((a{999}){999}){999}')").contains("invalid matches"));
        QCOMPARE(outcomeOf(QString("true && ").repeated(2000) + "true"), "true");
    }

    void regularExpressionsAgreeWithPcre()
    {
        // No repeated part can match the empty string, for which the two have different rules.
        const QStringList rules{"@",     "@@",       "(@|@)", "(@)+", "(@)*@", "@(?:@)?",
                                "(@)+?", "(@){1,3}", "^@",    "@$",   "\\b@",  "(?i:@)"};
        SeededRandom random(1);
        for (int round = 0; round < 2000; ++round) {
            const QString pattern =
                generated(random, rules, {"a", "b", ".", "[^a]", "\\W", "[A-B]"}, 3);
            const QString text = generated(random, {"@", "@@", "@@@"}, {"a", "b", "A", " "}, 3);
            cel::Budget budget;
            const auto regex = cel::Regex::compile(pattern, budget);
            QVERIFY2(regex, qPrintable(pattern));
            const auto ours = (*regex)->search(text, 0, budget).value_or(cel::Regex::Match{-1, -1});
            const auto theirs = QRegularExpression(pattern).match(text);
            QVERIFY2(
                ours.start == theirs.capturedStart() && ours.end == theirs.capturedEnd(),
                qPrintable(pattern + " in " + text));
        }
    }

    void aCheckedExpressionHasItsType()
    {
        const QStringList rules{
            "@",       "@",         "(@ + @)",        "(@ < @)",         "(@ || @)",
            "[@]",     "{'k': @}",  "(@).k",          "(@).?k",          "(@)[0]",
            "size(@)", "string(@)", "(true ? @ : @)", "[@].map(x, [x])", "(@).orValue(@)",
            "(@ in @)"};
        SeededRandom random(2);
        int evaluated = 0;
        for (int round = 0; round < 3000; ++round) {
            const QString expression =
                generated(random, rules, {"1", "2", "'a'", "true", "1.5"}, 3);
            cel::Session session;
            const auto checked = session.check(expression, {});
            const cel::Value value = session.evaluate(expression, {});
            if (!checked)
                continue;
            QVERIFY2(value.tag == checked->type.tag, qPrintable(expression + ": " + value.text));
            ++evaluated;
        }
        QVERIFY(evaluated > 200);
    }

    void aStoredInvalidRuleBlocksNothing()
    {
        for (const char *rule : {"self = 1", "self.b > 0", "self.a", "unknown(self)"}) {
            QCOMPARE(definitionFindings(schemaWithRule(rule), {}), Counts(1, 0));
            QCOMPARE(definitionFindings(schemaWithRule(rule), schemaWithRule(rule)), Counts(0, 1));
            QCOMPARE(objectFindings(rule, {{"a", 1}}, {}), Counts(0, 1));
        }
        // Removing a field must not turn off the rule that uses it.
        QCOMPARE(
            definitionFindings(
                schemaWithRule("self.b > 0"), schemaWithRule("self.b > 0", "properties.b.type")),
            Counts(1, 0));
    }

    void aStoredInvalidConditionBlocksNoUpdate()
    {
        const QJsonObject condition{{"name", "a"}, {"expression", "1 +"}};
        const QJsonObject stored{
            {"webhooks", QJsonArray{QJsonObject{{"matchConditions", QJsonArray{condition}}}}}};
        admission::Findings findings;
        kinds::checkWebhookConditions({findings, stored}, stored);
        QCOMPARE(Counts(findings.strictErrors.size(), findings.warnings.size()), Counts(0, 1));
    }

    void anObjectThatViolatesARuleCanBeFinalized()
    {
        QJsonObject stored{{"a", 0}};
        setAt(stored, "metadata.finalizers", QJsonArray{"example.com/keep"});
        for (const char *rule : {"self.a > 0", "1 / self.a > 0"}) {
            QCOMPARE(objectFindings(rule, {{"a", 0}}, {}), Counts(1, 0));
            QCOMPARE(objectFindings(rule, {{"a", 0}}, stored), Counts(0, 1));
        }
        QCOMPARE(objectFindings("self.a > oldSelf.a", {{"a", 0}}, stored), Counts(1, 0));
        setAt(stored, "metadata.deletionTimestamp", formatTime(0));
        QCOMPARE(objectFindings("self.a > oldSelf.a", {{"a", 0}}, stored), Counts(0, 0));
    }
};

QD_TEST_MAIN(TestKubeCel)
#include "tst_kube_cel.moc"
