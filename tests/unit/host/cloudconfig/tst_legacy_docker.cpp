// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/legacy_docker.h"
#include "tests/support/proof.h"
#include "tests/support/time_bound.h"

#include <QElapsedTimer>
#include <QRandomGenerator>

using namespace qd;

namespace {

/// The advice of each warning.
QString adviceFor(const QByteArray &line)
{
    QStringList advice;
    for (const auto &problem : unitfile::checkLegacyDocker(unitfile::parse("[Service]\n" + line)))
        advice.append(problem.message.section("; ", 1));
    return advice.join(' ');
}

} // namespace

class TestLegacyDocker : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void oldFlagsGetTodaysForm()
    {
        const std::pair<const char *, const char *> cases[] = {
            {"/usr/bin/docker run -rm -name old busybox sleep 900", "use --rm. use --name."},
            {"docker create -d $OPTS -e 'A=b c' -link=a:b image", "use --link."},
            {"/bin/sh -c \"docker start -a x || docker run -p 80:80 -name x image\"",
             "use --name."},
            {"docker run --cpuset 0 image", "use --cpuset-cpus."},
            {"docker pull -t 1.0 image", "use IMAGE:TAG."},
            {"docker tag -f a b", "remove it."},
            {"docker run --rm -it --name new busybox find / -name x", ""},
            {"docker exec web java -rm", ""},
            {"docker rm -f web", ""},
            {"/opt/not-docker run -rm", ""}};
        for (const auto &[command, advice] : cases)
            QCOMPARE(adviceFor(QByteArray("ExecStart=") + command), advice);
    }

    void theOldBridgeAddressIsNamed()
    {
        QVERIFY(adviceFor("ExecStart=/bin/curl 172.17.42.1:4001").contains("COREOS_PRIVATE_IPV4"));
        QVERIFY(adviceFor("Environment=ETCD=172.17.42.1").contains("COREOS_PRIVATE_IPV4"));
        QCOMPARE(adviceFor("ExecStart=/bin/ping 172.17.42.10"), "");
        QCOMPARE(adviceFor("Environment=DOCKER_OPTS=--bip=172.17.42.1/16"), "");
    }

    void anOldFlagIsFoundBeforeTheImageOnly()
    {
        const QByteArrayList flags{"-d", "--rm", "-p 80:80", "-e \"A=b -name\"", "-v=/a:/b", "$X"};
        QRandomGenerator random(29);
        for (int round = 0; round < 200; ++round) {
            QByteArray command = "ExecStart=/usr/bin/docker run";
            for (int i = random.bounded(6); i > 0; --i)
                command += ' ' + flags[random.bounded(flags.size())];
            QCOMPARE(adviceFor(command + " -name a image"), "use --name.");
            QCOMPARE(adviceFor(command + " image -name a"), "");
        }
    }

    void theLargestUnitIsCheckedQuickly()
    {
        for (const QByteArray piece : {"docker run -rm ", "docker run -e ", "-a ", "docker a \""}) {
            const QByteArray text =
                "ExecStart=docker run -name a " + piece.repeated(250'000 / piece.size());
            QElapsedTimer timer;
            timer.start();
            QVERIFY(adviceFor(text).startsWith("use --name."));
            QD_TIME_BOUND(timer.elapsed() <= 200);
        }
    }
};

QD_TEST_MAIN(TestLegacyDocker)
#include "tst_legacy_docker.moc"
