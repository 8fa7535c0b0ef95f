// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/random.h"
#include "shared/options/gnu_parser.h"
#include "shared/options/go_parser.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::options;

namespace {

constexpr quint64 kSeeds = 2000;

const QList<Spec> &testSpecs()
{
    static const QList<Spec> specs{{"all", false, u'a'}, {"force", false, u'f'},
                                   {"quiet", false},     {"output", true, u'o'},
                                   {"name", true},       {"lines", true, u'n', "[0-9]+"}};
    return specs;
}

QString describeToken(const Token &token)
{
    switch (token.kind) {
    case Token::Kind::Option:
        return token.hasValue ? token.name + u'=' + token.value : token.name;
    case Token::Kind::Operand:
        return "operand:" + token.text;
    case Token::Kind::Terminator:
        return "end";
    case Token::Kind::UnknownOption:
        return "unknown:" + token.name;
    case Token::Kind::MissingValue:
        return "missing:" + token.name;
    case Token::Kind::UnexpectedValue:
        return "unexpected:" + token.name;
    }
    return {};
}

template <class Parser>
QStringList parseAll(const QStringList &arguments)
{
    QStringList tokens;
    for (Parser parser(arguments); !parser.atEnd();)
        tokens.append(describeToken(parser.next(testSpecs())));
    return tokens;
}

/// A random command line and the tokens that it must produce.
class GeneratedLine {
public:
    explicit GeneratedLine(quint64 seed)
        : m_random(seed)
    {
    }

    void generateGnu()
    {
        for (quint64 left = m_random.below(10); left > 0; --left) {
            if (flip())
                addOperand("x" + randomText());
            else if (flip())
                addGnuLongOption();
            else
                addGnuGroup();
        }
        if (flip()) {
            arguments.append("--");
            expected.append("end");
            for (quint64 left = m_random.below(4); left > 0; --left)
                addOperand(randomText());
        }
    }

    void generateGo()
    {
        for (quint64 left = m_random.below(10); left > 0; --left) {
            if (flip())
                addOperand("x" + randomText());
            const Spec &spec = testSpecs().at(qsizetype(m_random.below(testSpecs().size())));
            const QString dashes = flip() ? "-" : "--";
            const QString flag =
                dashes + (spec.letter.isNull() || flip() ? spec.name : QString(spec.letter));
            QString value = randomText();
            if (flip()) {
                arguments.append(flag + u'=' + value);
            } else if (spec.takesValue) {
                arguments << flag << value;
            } else {
                arguments.append(flag);
                value = "true";
            }
            expected.append(spec.name + u'=' + value);
        }
    }

    QStringList arguments;
    QStringList expected;

private:
    bool flip() { return m_random.below(2) == 0; }

    /// Possibly empty, and likely to look like an option.
    QString randomText()
    {
        static const QStringList pieces{"-", "--", "=", "a", "all", "name", " ", "7", "é"};
        QString text;
        for (quint64 left = m_random.below(4); left > 0; --left)
            text += pieces.at(qsizetype(m_random.below(pieces.size())));
        return text;
    }

    void addOperand(const QString &text)
    {
        arguments.append(text);
        expected.append("operand:" + text);
    }

    void addGnuLongOption()
    {
        const Spec &spec = testSpecs().at(qsizetype(m_random.below(testSpecs().size())));
        const QString flag = "--" + spec.name;
        const bool isOptional = !spec.optionalValuePattern.isEmpty();
        if (!spec.takesValue || (isOptional && flip())) {
            arguments.append(flag);
            expected.append(spec.name);
            return;
        }
        const QString value = isOptional ? QString::number(m_random.below(100)) : randomText();
        arguments += flip() ? QStringList{flag, value} : QStringList{flag + u'=' + value};
        expected.append(spec.name + u'=' + value);
    }

    void addGnuGroup()
    {
        QString group = "-";
        for (quint64 left = m_random.below(3); left > 0; --left) {
            const Spec &spec = testSpecs().at(flip() ? 0 : 1);
            group += spec.letter;
            expected.append(spec.name);
        }
        if (group.size() > 1 && flip()) {
            arguments.append(group);
            return;
        }
        group += u'o';
        const QString value = randomText();
        arguments +=
            value.isEmpty() || flip() ? QStringList{group, value} : QStringList{group + value};
        expected.append("output=" + value);
    }

    SeededRandom m_random;
};

} // namespace

class TestOptions : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void parsesEdgeCases_data()
    {
        QTest::addColumn<QString>("line");
        QTest::addColumn<QString>("gnu");
        QTest::addColumn<QString>("go");
        const auto row = [](const char *line, const char *gnu, const char *go) {
            QTest::newRow(line) << QString(line) << QString(gnu) << QString(go);
        };
        row("-", "operand:-", "operand:-");
        row("-- --all", "end operand:--all", "end all=true");
        row("--name -- -a", "name=-- all", "name=-- all=true");
        row("--name", "missing:name", "missing:name");
        row("-ao", "all missing:output", "unknown:ao");
        row("--name=", "name=", "name=");
        row("--name=a=b", "name=a=b", "name=a=b");
        row("-o=x", "output==x", "output=x");
        row("--all=no", "unexpected:all", "all=no");
        row("--all no", "all operand:no", "all=true operand:no");
        row("--al", "unknown:al", "unknown:al");
        row("--a", "unknown:a", "all=true");
        row("-axf", "all unknown:x", "unknown:axf");
        row("---all", "unknown:-all", "unknown:-all");
        row("--=x", "unknown:", "unknown:");
        row("-n 5x", "lines operand:5x", "lines=5x");
        row("-n", "lines", "missing:lines");
    }

    void parsesEdgeCases()
    {
        QFETCH(QString, line);
        QFETCH(QString, gnu);
        QFETCH(QString, go);
        QCOMPARE(parseAll<GnuParser>(line.split(u' ')).join(u' '), gnu);
        QCOMPARE(parseAll<GoParser>(line.split(u' ')).join(u' '), go);
    }

    void gnuLinesRoundTrip()
    {
        for (quint64 seed = 1; seed <= kSeeds; ++seed) {
            GeneratedLine line(seed);
            line.generateGnu();
            QVERIFY2(
                parseAll<GnuParser>(line.arguments) == line.expected,
                qPrintable(QString("seed %1: %2").arg(seed).arg(line.arguments.join(u'|'))));
        }
    }

    void goLinesRoundTrip()
    {
        for (quint64 seed = 1; seed <= kSeeds; ++seed) {
            GeneratedLine line(seed);
            line.generateGo();
            QVERIFY2(
                parseAll<GoParser>(line.arguments) == line.expected,
                qPrintable(QString("seed %1: %2").arg(seed).arg(line.arguments.join(u'|'))));
        }
    }

    void tableMayChangeAfterASubcommand()
    {
        GnuParser parser({"run", "-a", "--bogus", "x"});
        QCOMPARE(describeToken(parser.next({})), "operand:run");
        QCOMPARE(describeToken(parser.next(testSpecs())), "all");
        QCOMPARE(parser.peek(), "--bogus");
        QCOMPARE(parser.takeRest(), QStringList({"--bogus", "x"}));
        QVERIFY(parser.atEnd());
    }

    void extractsOnlyTheFirstOccurrence()
    {
        QStringList arguments{"-x", "--", "--kind", "a", "--kinds=b", "--kind=", "--kind"};
        QCOMPARE(extractOption(arguments, "kind").value_or("none"), "a");
        QCOMPARE(extractOption(arguments, "kind").value_or("none"), "");
        QCOMPARE(extractOption(arguments, "kind").value_or("none"), "none");
        QCOMPARE(arguments, QStringList({"-x", "--", "--kinds=b", "--kind"}));
    }
};

QD_TEST_MAIN(TestOptions)
#include "tst_options.moc"
