// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/client_config.h"
#include "console/client/ssh/host_pattern.h"
#include "console/client/ssh/known_hosts.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QRegularExpression>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::ssh;

namespace {

constexpr quint32 kSeed = 20'160'722;

/// Any 32 bytes make a well-formed Ed25519 key.
PublicKey keyOf(char fill)
{
    const QByteArray header("\0\0\0\x0bssh-ed25519\0\0\0\x20", 19);
    return {"ssh-ed25519", (header + QByteArray(32, fill)).toBase64()};
}

QByteArray lineOf(const QByteArray &hosts, char fill)
{
    return hosts + " ssh-ed25519 " + keyOf(fill).base64 + '\n';
}

QString randomText(QRandomGenerator &random, const QString &alphabet, int maxSize)
{
    QString text;
    for (int count = random.bounded(maxSize + 1); count > 0; --count)
        text += alphabet[random.bounded(int(alphabet.size()))];
    return text;
}

/// Every Include reads `included`.
Result<Target>
resolve(const QString &destination, const QByteArray &text, const QByteArray &included = {})
{
    ClientConfig config(*Destination::parse(destination), "me", "/home/me");
    const auto include = [&included](const QString &name) {
        return Result<QList<ConfigFile>>(QList<ConfigFile>{{name, included}});
    };
    return config.parse({"config", text}, include).and_then([&] { return config.target(); });
}

} // namespace

class TestSshFiles : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void wildcardsAgreeWithRegularExpressions()
    {
        QRandomGenerator random(kSeed);
        for (int round = 0; round < 5000; ++round) {
            const QString pattern = randomText(random, "ab*?", 6);
            const QString name = randomText(random, "ab", 7);
            const QRegularExpression expected(
                u'^' + QString(pattern).replace(u'?', u'.').replace(u'*', ".*") + u'$');
            QCOMPARE(matchesPatterns(name, {pattern}), expected.match(name).hasMatch());
            QCOMPARE(
                matchesPatterns(name, {"*", u'!' + pattern}), !expected.match(name).hasMatch());
        }
    }

    void damagedLinesNeverChangeTheVerdict()
    {
        QRandomGenerator random(kSeed);
        for (int round = 0; round < 2000; ++round) {
            const QByteArray whole = lineOf("host", 'x');
            const QByteArray damaged = whole.left(random.bounded(int(whole.size()) - 1)) +
                                       randomText(random, "!@|# ", 3).toUtf8() + '\n';
            const QByteArray valid = lineOf("host", 'a');
            KnownKeys known;
            known.parse(random.bounded(2) == 0 ? damaged + valid : valid + damaged, "host", 22);
            QVERIFY2(known.standingOf(keyOf('a')) == HostKey::Standing::Known, damaged);
            QVERIFY2(known.standingOf(keyOf('x')) == HostKey::Standing::Changed, damaged);
        }
    }

    void appendedKeysAreFoundAgain()
    {
        const QTemporaryDir dir;
        const QString file = dir.filePath("known_hosts");
        QFile unterminated(file);
        QVERIFY(unterminated.open(QIODevice::WriteOnly));
        unterminated.write(lineOf("first", 'a').trimmed());
        unterminated.close();
        QVERIFY(appendKnownHost(file, "[Plain]:2222", keyOf('b'), false));
        QVERIFY(appendKnownHost(file, "hashed", keyOf('c'), true));
        QCOMPARE(readKnownHosts({file}, "first", 22)->trusted, {keyOf('a')});
        QCOMPARE(readKnownHosts({file}, "plain", 2222)->trusted, {keyOf('b')});
        QCOMPARE(readKnownHosts({file}, "hashed", 22)->trusted, {keyOf('c')});
        QVERIFY(readKnownHosts({file}, "plain", 22)->trusted.isEmpty());
        QVERIFY(QFile::resize(file, kMaxKnownHostsBytes + 1));
        QCOMPARE(readKnownHosts({file}, "first", 22).error().code, code::limit);
    }

    void destinationsAreValidated()
    {
        const auto full = Destination::parse("ann@corp@[::1]:2222");
        QVERIFY(full && full->user == "ann@corp" && full->host == "::1" && full->port == 2222);
        for (const char *text :
             {"", "@h", "u@", "h:", "h:0", "h:65536", "-oX", "a b", "h;x", "h\n"})
            QVERIFY2(!Destination::parse(text), text);
    }

    void theFirstMatchingValueWins()
    {
        const QByteArray text = "Host other\n Port 1\n"
                                "Host jump* !jump2\n HostName=%h.example\n User ann # a comment\n"
                                " IdentityFile \"~/my key\"\n Include extra\n"
                                "Match host *.example user ann\n Port 2200\n"
                                "Match exec true\n HostKeyAlias never\n"
                                "Host *\n User bob\n IdentityFile %d/%r@%h\n";
        const auto target = resolve("jump1", text, "IdentitiesOnly yes\nHost no\n Port 3\n");
        QVERIFY(target.has_value());
        QCOMPARE(target->host, "jump1.example");
        QCOMPARE(target->user, "ann");
        QCOMPARE(target->port, 2200);
        QCOMPARE(
            target->identityFiles, QStringList({"/home/me/my key", "/home/me/ann@jump1.example"}));
        QCOMPARE(target->knownHosts, "/home/me/.ssh/known_hosts");
        QVERIFY(target->identitiesOnly && target->hostKeyAlias.isEmpty());
        QCOMPARE(resolve("jump2", text)->user, "bob");
        QCOMPARE(resolve("eve@jump1:7", text)->user, "eve");
        QCOMPARE(resolve("jump1:7", text)->port, 7);
        QCOMPARE(resolve("h", "")->user, "me");
    }

    void proxiesBecomeCommands()
    {
        QCOMPARE(
            resolve("h", "ProxyJump a,u@b:2\nProxyCommand no")->proxyCommand,
            "ssh -J 'a' -W '[h]:22' 'ssh://u@b:2'");
        QCOMPARE(resolve("h", "ProxyCommand nc \"%h\" %p")->proxyCommand, "nc \"h\" 22");
        QCOMPARE(resolve("h", "ProxyJump none\nProxyCommand no")->proxyCommand, "");
    }

    void invalidConfigurationsAreErrors()
    {
        QCOMPARE(resolve("h", "\nUser \"a").error().message, "config line 2: unclosed quote");
        QCOMPARE(resolve("h", "Port").error().message, "config line 1: missing argument");
        QCOMPARE(resolve("h", "Port 99999").error().message, "Invalid Port \"99999\"");
        QCOMPARE(resolve("h", "Include self", "Include self self").error().code, code::limit);
    }
};

QD_TEST_MAIN(TestSshFiles)
#include "tst_ssh_files.moc"
