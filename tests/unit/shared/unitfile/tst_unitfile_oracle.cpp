// SPDX-License-Identifier: GPL-3.0-or-later
// Our grammar against the distribution's own tools, which need no running systemd.
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/formats/unitfile/unit_name.h"
#include "tests/support/proof.h"

#include <QFile>
#include <QProcess>
#include <QRegularExpression>
#include <QSysInfo>
#include <QTemporaryDir>
#include <QTest>

using namespace qd::unitfile;

namespace {

constexpr int kMostRefused = 25;

/// What a tool prints; nothing when it refuses.
std::optional<QByteArray> ask(const QString &program, const QStringList &arguments)
{
    QProcess tool;
    tool.start(program, arguments);
    if (!tool.waitForFinished(10'000) || tool.exitStatus() != QProcess::NormalExit ||
        tool.exitCode() != 0)
        return std::nullopt;
    return tool.readAllStandardOutput();
}

void complain(const char *what, const QString &text)
{
    QTest::qFail(
        qPrintable(QStringLiteral("%1 \"%2\"").arg(QLatin1String(what), text)), __FILE__, __LINE__);
}

/// One text and what we make of it.
struct Case {
    QString text;
    std::optional<QByteArray> ours;
};

/// What the tool makes of each text that we take, in one call for all, and that it does not take
/// the others: it ends at the first one that it refuses, so of these a few are asked about.
QByteArrayList
askAll(const QString &program, const QStringList &options, const QList<Case> &cases, char separator)
{
    QStringList taken;
    int refused = 0;
    for (const Case &each : cases) {
        if (each.ours)
            taken.append(each.text);
        else if (refused++ < kMostRefused && ask(program, options + QStringList{each.text}))
            complain("only the tool takes", each.text);
    }
    const auto answers = ask(program, options + taken);
    for (const QString &text : std::as_const(taken)) {
        if (!answers && !ask(program, options + QStringList{text}))
            complain("only we take", text);
    }
    return answers.value_or(QByteArray()).trimmed().split(separator);
}

/// Complains of each text that the tool makes something else of.
void compare(const QString &program, const QStringList &options, const QList<Case> &cases)
{
    const QByteArrayList theirs = askAll(program, options, cases, ' ');
    qsizetype next = 0;
    for (const Case &each : cases) {
        if (each.ours)
            QCOMPARE(
                *each.ours + " of " + each.text.toUtf8(),
                theirs.value(next++) + " of " + each.text.toUtf8());
    }
    QCOMPARE(next, theirs.size());
}

std::optional<QByteArray> bytesOf(const std::optional<QString> &text)
{
    return text ? std::optional(text->toUtf8()) : std::nullopt;
}

/// The same words for the same seed, so that a failure can be had again.
class Words {
public:
    explicit Words(quint64 seed)
        : m_seed(seed)
    {
    }
    quint64 below(quint64 bound)
    {
        m_seed = m_seed * 6364136223846793005ULL + 1442695040888963407ULL;
        return (m_seed >> 33) % bound;
    }
    QString from(const QStringList &pieces, int most)
    {
        QString out;
        const int count = 1 + int(below(quint64(most)));
        for (int i = 0; i < count; ++i)
            out += pieces[qsizetype(below(quint64(pieces.size())))];
        return out;
    }

private:
    quint64 m_seed;
};

const QString kEscape = QStringLiteral("systemd-escape");

/// Unit files, and what `systemd-analyze verify` says of their lines: file name -> words.
class Verifier {
public:
    void add(const QString &name, const QByteArray &text)
    {
        QFile file(m_folder.filePath(name));
        if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size())
            qFatal("cannot write %s", qPrintable(file.fileName()));
        m_files.append(file.fileName());
    }
    QMap<QString, QStringList> ask() const
    {
        QProcess tool;
        tool.setProcessChannelMode(QProcess::MergedChannels);
        QProcessEnvironment plain; // %h, %s and %T may come from there
        plain.insert(QStringLiteral("PATH"), qEnvironmentVariable("PATH"));
        plain.insert(QStringLiteral("LC_ALL"), QStringLiteral("C.UTF-8"));
        tool.setProcessEnvironment(plain);
        tool.start(
            QStringLiteral("systemd-analyze"), QStringList{QStringLiteral("verify")} + m_files);
        tool.waitForFinished(60'000);
        const QRegularExpression form(
            QStringLiteral("^%1/([^/]*):\\d+: (.*)$")
                .arg(QRegularExpression::escape(m_folder.path())),
            QRegularExpression::DotMatchesEverythingOption);
        QMap<QString, QStringList> out;
        for (const QString &line : QString::fromUtf8(tool.readAll()).split(u'\n')) {
            const auto match = form.match(line);
            if (match.hasMatch())
                out[match.captured(1)].append(match.captured(2));
        }
        return out;
    }

private:
    QTemporaryDir m_folder;
    QStringList m_files;
};

/// As systemd speaks of the lines of a file whose every option is a bad Restart= or unknown.
QStringList wordsOf(const UnitFile &file)
{
    QMap<int, QString> lines; // by where they begin
    for (const Option &option : file.options) {
        const bool isBad = option.section == u"Service" && option.name == u"Restart";
        lines[option.line] =
            isBad ? QStringLiteral("Failed to parse service restart specifier, ignoring: ") +
                        option.value
                  : QStringLiteral("Unknown key '%1' in section [%2], ignoring.")
                        .arg(option.name, option.section);
    }
    int end = INT_MAX; // systemd reads no further than to what it refuses
    for (const Problem &problem : file.problems) {
        lines[problem.line] = problem.message;
        if (problem.severity == Problem::Error)
            end = std::min(end, problem.line);
    }
    QStringList out;
    for (auto line = lines.cbegin(); line != lines.cend() && line.key() <= end; ++line)
        out.append(*line);
    return out;
}

} // namespace

class TestUnitFileOracle : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void escapingIsSystemdEscapes();
    void pathEscapingIsSystemdEscapes();
    void unescapingIsSystemdEscapes();
    void timeSpansAreSystemdAnalyzes();
    void specifiersAreSystemds();
    void linesAreReadAsSystemdReadsThem();
};

void TestUnitFileOracle::escapingIsSystemdEscapes()
{
    QD_PROVES("S177");
    Words words(1);
    const QStringList pieces = QStringLiteral("a Z 9 - / . _ : \\ @ ü € + ~ , x2d").split(u' ') +
                               QStringList{QStringLiteral(" ")};
    QList<Case> cases;
    for (int i = 0; i < 1000; ++i) {
        const QString text = words.from(pieces, 9);
        cases.append({text, escape(text).toUtf8()});
        QCOMPARE(unescape(escape(text)).value_or(QString()), text);
    }
    compare(kEscape, {QStringLiteral("--")}, cases);
}

void TestUnitFileOracle::pathEscapingIsSystemdEscapes()
{
    QD_PROVES("S177");
    Words words(2);
    const QStringList pieces = QStringLiteral("/ // /a b- .c /. /.. .. - ü x/ @").split(u' ');
    QList<Case> cases;
    for (int i = 0; i < 500; ++i) {
        const QString text = words.from(pieces, 6);
        cases.append({text, bytesOf(escapePath(text))});
    }
    compare(kEscape, {QStringLiteral("-p"), QStringLiteral("--")}, cases);
}

void TestUnitFileOracle::unescapingIsSystemdEscapes()
{
    QD_PROVES("S177");
    Words words(3);
    const QStringList pieces =
        QStringLiteral("a - -- . \\x2d \\x2f \\x5c \\xc3\\xbc \\x4 \\y b.c").split(u' ');
    QList<Case> plain;
    QList<Case> paths;
    for (int i = 0; i < 500; ++i) {
        const QString text = words.from(pieces, 5);
        plain.append({text, bytesOf(unescape(text))});
        paths.append({text, bytesOf(unescapePath(text))});
    }
    compare(kEscape, {QStringLiteral("-u"), QStringLiteral("--")}, plain);
    compare(kEscape, {QStringLiteral("-u"), QStringLiteral("-p"), QStringLiteral("--")}, paths);
}

void TestUnitFileOracle::timeSpansAreSystemdAnalyzes()
{
    Words words(4);
    const QStringList numbers = QStringLiteral("1 5 30 0 007 1.5 .25 2. +3 -1 x").split(u' ');
    const QStringList units =
        QStringLiteral("ms s min h d w M m y us month hours sec infinity q").split(u' ') +
        QStringList{QString(), QStringLiteral(" ")};
    QList<Case> cases;
    for (int i = 0; i < 1000; ++i) {
        QString text;
        for (quint64 terms = 1 + words.below(3); terms > 0; --terms)
            text += words.from(numbers, 1) + (words.below(3) ? QString() : QStringLiteral(" ")) +
                    words.from(units, 1);
        const auto us = parseTimeSpan(text);
        cases.append(
            {text, us ? std::optional(QByteArray::number(*us) + ' ' + formatTimeSpan(*us).toUtf8())
                      : std::nullopt});
    }
    // Three lines each: the text, microseconds, for a person.
    const QByteArrayList lines = askAll(
        QStringLiteral("systemd-analyze"), {QStringLiteral("timespan"), QStringLiteral("--")},
        cases, '\n');
    const auto value = [&lines](qsizetype line) {
        return lines.value(line).mid(lines.value(line).indexOf(": ") + 2).trimmed();
    };
    qsizetype next = 0;
    for (const Case &each : std::as_const(cases)) {
        if (!each.ours)
            continue;
        while (lines.value(next).isEmpty() && next < lines.size())
            ++next;
        QCOMPARE(value(next), each.text.toUtf8().trimmed());
        QCOMPARE(
            *each.ours + " of " + value(next),
            value(next + 1) + ' ' + value(next + 2) + " of " + value(next));
        next += 3;
    }
    QVERIFY(next > 300);
}

/// `systemd-analyze verify` says what a command's path has become when it cannot be one: each ends
/// in a backslash. A file each, for the first such line is the last that is read.
void TestUnitFileOracle::specifiersAreSystemds()
{
    QD_PROVES("S84");
    Words words(5);
    const QStringList names =
        QStringLiteral("a b-c d\\x2de f.g my\\x20unit h@i j-k@l-m n@\\x2fo-p q@r\\xc3\\xbc s@t.u")
            .split(u' ');
    const QStringList pieces =
        QStringLiteral("%n %N %p %P %i %I %j %J %f %t %S %C %L %E %T %V %u %U %g %G %h %s %m %b %H "
                       "%v %% %Z %1 x")
            .split(u' ');
    Verifier verifier;
    QMap<QString, QString> ours;
    for (int i = 0; i < 400; ++i) {
        SpecifierContext node;
        node.unit = QStringLiteral("n%1-%2.service").arg(i).arg(words.from(names, 1));
        node.machineId = QString::fromLatin1(QSysInfo::machineUniqueId());
        node.bootId = QString::fromLatin1(QSysInfo::bootUniqueId()).remove(u'-');
        node.hostName = QSysInfo::machineHostName();
        node.kernel = QSysInfo::kernelVersion();
        if (QFile::exists(QStringLiteral("/bin/bash")))
            node.shell = QStringLiteral("/bin/bash");
        const QString text = QStringLiteral("/x/") + words.from(pieces, 4);
        const auto expanded = expandSpecifiers(text, node);
        ours.insert(node.unit, expanded ? *expanded : QStringLiteral("refused"));
        verifier.add(node.unit, "[Service]\nExecStart=" + text.toUtf8() + "\\\\\n");
    }
    const QMap<QString, QStringList> theirs = verifier.ask();
    QCOMPARE(theirs.size(), ours.size());
    const QString path = QStringLiteral("Executable name contains special characters");
    for (auto file = ours.cbegin(); file != ours.cend(); ++file) {
        const QString said = theirs.value(file.key()).value(0);
        QVERIFY2(
            said.startsWith(path) ||
                said.startsWith(QStringLiteral("Failed to resolve unit specifiers in ")),
            qPrintable(said));
        const QString result = said.startsWith(path)
                                   ? said.section(QStringLiteral(": "), 1).chopped(1)
                                   : QStringLiteral("refused");
        QCOMPARE(file.key() + u' ' + *file, file.key() + u' ' + result);
    }
}

/// Continued lines, comments in them, blanks, line ends of every kind, headers that are none.
void TestUnitFileOracle::linesAreReadAsSystemdReadsThem()
{
    QD_PROVES("S14");
    Words words(6);
    const QStringList pieces{
        QStringLiteral("Restart="), QStringLiteral("\nRestart="), QStringLiteral("\nFoo="),
        QStringLiteral("a"),        QStringLiteral(" "),          QStringLiteral("\t"),
        QStringLiteral("\\"),       QStringLiteral("\\\n"),       QStringLiteral("\\\r\n"),
        QStringLiteral("\n"),       QStringLiteral("\r"),         QStringLiteral("\n\r"),
        QStringLiteral("#b"),       QStringLiteral("\n #b\n"),    QStringLiteral("\n;"),
        QStringLiteral("="),        QStringLiteral("\n[Unit]\n"), QStringLiteral("\n[Service]\n"),
        QStringLiteral("\n["),      QStringLiteral("\n[a\"]\n"),  QStringLiteral("\"ü\\x20"),
        QStringLiteral("\v"),       QString(QChar(u'\0'))};
    Verifier verifier;
    QMap<QString, QByteArray> texts;
    for (int i = 0; i < 1000; ++i) {
        const QString name = QStringLiteral("l%1.service").arg(i);
        texts[name] = "[Service]\n" + words.from(pieces, 30).toUtf8();
        verifier.add(name, texts[name]);
    }
    const QMap<QString, QStringList> theirs = verifier.ask();
    const QStringList known{QStringLiteral("Service"), QStringLiteral("Unit")};
    int compared = 0;
    for (auto text = texts.cbegin(); text != texts.cend(); ++text) {
        const UnitFile file = parse(*text);
        const bool isKnown = std::all_of(
            file.sections.begin(), file.sections.end(),
            [&known](const QString &section) { return known.contains(section); });
        if (!isKnown)
            continue; // its lines are passed over without a word
        ++compared;
        QVERIFY2(
            wordsOf(file) == theirs.value(text.key()),
            qPrintable(
                QString::fromLatin1(text->toPercentEncoding(" []=#;")) + u'\n' +
                wordsOf(file).join(u'|') + u'\n' + theirs.value(text.key()).join(u'|')));
    }
    QVERIFY(compared > 800);
}

QD_TEST_MAIN(TestUnitFileOracle)
#include "tst_unitfile_oracle.moc"
