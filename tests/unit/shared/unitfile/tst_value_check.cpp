// SPDX-License-Identifier: GPL-3.0-or-later
// Warnings about the values of options.
#include "shared/formats/unitfile/ip_prefix.h"
#include "shared/formats/unitfile/value_check.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QRandomGenerator>

using namespace qd::unitfile;

namespace {

std::optional<ValueWarning> warningFor(const QString &line, const QString &unit = "a.service")
{
    return checkValue(unit, parse("[Service]\n" + line.toUtf8()).options.first());
}

QString randomText(QRandomGenerator &random, const QStringList &pieces)
{
    QString out;
    for (int count = random.bounded(8); count > 0; --count)
        out += pieces.at(random.bounded(int(pieces.size())));
    return out;
}

} // namespace

class TestValueCheck : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void validValuesCauseNoWarning()
    {
        for (const char *line :
             {"ProtectSystem=true", "ProtectSystem=", "ReadOnlyPaths=-/a\t\"/b c\" +%t/d",
              "BindPaths=-/a:/b:norbind", "StateDirectory=./shop/ a:b", "LimitNOFILE=1:infinity",
              "SystemCallFilter=~@swap uname:EPERM", "CapabilityBoundingSet=~cap_chown"})
            QVERIFY2(!warningFor(line), line);
        QVERIFY(!warningFor("RootDirectory=%I", "a@.service"));
    }

    void anInvalidValueDropsItsLine()
    {
        const auto warning = warningFor("ProtectSystem=stirct");
        QVERIFY(warning && warning->dropsLine);
        QCOMPARE(warning->problem.line, 2);
        QCOMPARE(
            warning->problem.message,
            "Failed to parse ProtectSystem=, ignoring: stirct (expected no, yes, full, strict)");
    }

    void otherWarningsKeepTheLine()
    {
        for (const char *line :
             {"ReadOnlyPaths=/a b", "SystemCallFilter=read uname:EPERM", "StateDirectory=a ../b",
              "StateDirectory=private/a", "ReadOnlyPaths=/a/../b", "SyslogIdentifier=%Z"}) {
            const auto warning = warningFor(line);
            QVERIFY2(warning && !warning->dropsLine, line);
        }
    }

    void aCredentialsValueIsNotRepeated()
    {
        const auto warning = warningFor("SetCredential=a/b:hunter2");
        QVERIFY(warning && !warning->problem.message.contains("hunter2"));
    }

    void aPrefixIsMaskedAndReadsBackTheSame()
    {
        QCOMPARE(parseIpPrefixes("10.1.255.3/17").value().first().text(), "10.1.128.0/17");
        QCOMPARE(parseIpPrefixes("::1").value().first().text(), "::1/128");
        for (const char *word :
             {"", "10.1", "1.2.3.4/33", "::/129", "1.2.3.4/", "fe80::1%lo", "all"})
            QVERIFY2(!parseIpPrefixes(word), word);

        QRandomGenerator random(113);
        int accepted = 0;
        for (int round = 0; round < 5000; ++round) {
            const QString text =
                randomText(random, {"1.2.3.", "255", "::", "f", ":", "/", "9", "any"});
            for (const IpPrefix &prefix : parseIpPrefixes(text).value_or(QList<IpPrefix>())) {
                ++accepted;
                QVERIFY2(parseIpPrefixes(prefix.text()) == QList{prefix}, qPrintable(text));
            }
        }
        QVERIFY(accepted > 100);
    }

    void aDirectoryNameStaysBelowItsBase()
    {
        QRandomGenerator random(98);
        int accepted = 0;
        for (int round = 0; round < 5000; ++round) {
            const QString text = randomText(random, {"/", "/", ".", "..", "a", "b"});
            const auto name = parseDirectoryName(text);
            if (!name)
                continue;
            ++accepted;
            QCOMPARE("/base/" + *name, QDir::cleanPath("/base/" + text));
            QCOMPARE(parseDirectoryName(*name), name);
        }
        QVERIFY(accepted > 1000);
    }
};

QD_TEST_MAIN(TestValueCheck)
#include "tst_value_check.moc"
