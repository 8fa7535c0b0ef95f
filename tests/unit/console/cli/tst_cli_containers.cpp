// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/container_options.h"
#include "shared/protocol/api/methods/network.h"
#include "tests/support/proof.h"
#include "tests/unit/console/cli/fake_client.h"

using namespace qd;
using namespace qd::cli;
using namespace qd::test;

namespace {

std::shared_ptr<FakeClient> clusterWithContainer()
{
    Container container;
    container.id = "0123456789abcdef";
    container.node = "n1";
    auto client = std::make_shared<FakeClient>();
    client->answers.insert(api::kContainerRun.name, api::toMap(container));
    client->answers.insert(api::kContainerAct.name, QCborMap());
    return client;
}

} // namespace

class TestCliContainers : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void runTakesDockersFlagsAndLeavesTheRestToTheCommand()
    {
        qputenv("QD_TEST_LOCAL", "here");
        Shell shell(clusterWithContainer());
        QCOMPARE(
            shell.run(words("container run -d --name web -e A=1 -eQD_TEST_LOCAL -v /a:/b -p 1:2 "
                            "-u nobody -w /tmp -h box -m 1.5g --cpus .25 --entrypoint= --read-only "
                            "--restart always img ls -h --help --json")),
            0);
        QCOMPARE(shell.out, "0123456789abcdef\n");
        const api::ContainerRun expected{
            .image = "img",
            .name = "web",
            .command = {"ls", "-h", "--help", "--json"},
            .entrypoint = QStringList(),
            .environment = {"A=1", "QD_TEST_LOCAL=here"},
            .volumes = {"/a:/b"},
            .ports = {"1:2"},
            .user = "nobody",
            .workingDirectory = "/tmp",
            .hostname = "box",
            .memoryBytes = 1536 * 1024 * 1024,
            .cpuMillicores = 250,
            .readOnly = true,
            .restart = "always"};
        QCOMPARE(shell.client->asked.last().params, api::toMap(expected));
        QCOMPARE(shell.client->asked.last().deadlineMs, 0);
    }

    void badFlagsSendNothing()
    {
        for (const char *line :
             {"container run -m lots img", "container run -m 99999999999t img",
              "container run --cpus 0.0001 img", "container run -d --rm img",
              "container run --rm --restart always img", "container run -e QD_TEST_UNSET img",
              "container run --name a --name b img", "container rm --node= web",
              "container exec web", "image login host"}) {
            Shell shell(clusterWithContainer());
            QVERIFY2(shell.run(words(line)) == exit_status::usage, line);
            QVERIFY(shell.client->asked.isEmpty());
        }
    }

    void aForegroundRunReturnsTheStatusAndRemovesTheContainer()
    {
        Shell shell(clusterWithContainer());
        shell.client->streams.insert(
            api::kContainerAttach.name, api::toJsonLine(api::ContainerOutput{"\xff", "oops", 42}));
        QCOMPARE(shell.run(words("container run --rm img")), 42);
        QCOMPARE(shell.out + shell.err, "\xffoops");
        QCOMPARE(shell.client->asked.last().params.value(s("verb")).toString(), "remove");
    }

    void anInterruptStopsAForegroundContainer()
    {
        Shell shell(clusterWithContainer());
        shell.start(words("container run img"));
        QTRY_VERIFY_WITH_TIMEOUT(shell.client->stream, 30'000);
        shell.program->interrupt();
        QCOMPARE(shell.client->asked.last().params.value(s("verb")).toString(), "stop");
        QCOMPARE(shell.status, -1);
        shell.program->interrupt();
        QCOMPARE(shell.await(), exit_status::interrupted);
    }

    void anExecWithoutAnExitStatusFails()
    {
        Shell shell(clusterWithContainer());
        shell.client->streams.insert(api::kContainerExec.name, QByteArray());
        QCOMPARE(shell.run(words("container exec web true")), exit_status::failed);
    }

    void aListMarksStaleRowsEscapesTextAndMergesWarnings()
    {
        Container row;
        row.name = "web";
        row.command = "\x1b[2J\nx";
        row.state = Container::State::Running;
        row.stale = true;
        Shell shell(clusterWithContainer());
        shell.client->answers.insert(
            api::kContainerList.name,
            api::toMap(api::ClusterListing<Container>{
                {row}, {"a: It is off.", "Cannot reach b: refused", "c: It is off."}}));
        QCOMPARE(shell.run(words("container list")), 0);
        QCOMPARE(shell.lines().size(), 2);
        QVERIFY(shell.out.contains("running (last known)"));
        QVERIFY(shell.out.contains("\\x1b[2J\\nx"));
        QCOMPARE(
            shell.err,
            "qdctl: Warning: a, c: It is off.\nqdctl: Warning: Cannot reach b: refused.\n");
    }

    void aFailureDoesNotSkipTheOtherContainers()
    {
        Shell shell(std::make_shared<FakeClient>());
        QCOMPARE(shell.run(words("container stop a b")), exit_status::failed);
        QCOMPARE(shell.client->asked.size(), 2);
    }

    void anUnreachablePairFailsTheNetworkTest()
    {
        Shell shell(std::make_shared<FakeClient>());
        shell.client->answers.insert(
            api::kNetworkTest.name,
            api::toMap(api::Items<api::NetworkProbe>{
                {{"a", "b", true, 250}, {"b", "a", false, 0, "no reply"}}}));
        QCOMPARE(shell.run(words("network test")), exit_status::failed);
        QVERIFY(shell.out.contains("0.25 ms") && shell.out.contains("unreachable: no reply"));
    }
};

QD_TEST_MAIN(TestCliContainers)
#include "tst_cli_containers.moc"
