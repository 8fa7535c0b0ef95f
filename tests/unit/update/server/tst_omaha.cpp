// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/omaha/omaha.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::update;

namespace {

/// The elements and attributes that update_engine 0.4.10 sends, in its order.
const QByteArray kEngineRequest = R"(<?xml version="1.0" encoding="UTF-8"?>
<request protocol="3.0" version="update_engine-0.4.10" updaterversion="update_engine-0.4.10"
  installsource="ondemandupdate" ismachine="1">
    <os version="Chateau" platform="CoreOS" sp="835.9.0_x86_64"></os>
    <app appid="{e96281a6-d1af-4bde-9a0a-97b76e56dc57}" version="835.9.0" track="stable"
      bootid="{0b0c7a3e-52d1-4a6f-9c0e-3f1f2d6a7b10}" oem="qemu" oemversion="0.0.4"
      alephversion="766.5.0" machineid="8f3a" lang="en-US" board="amd64-usr" hardware_class=""
      delta_okay="false" >
        <ping active="1"></ping>
        <updatecheck></updatecheck>
        <event eventtype="3" eventresult="2" previousversion="0.0.0.0"></event>
    </app>
</request>
)";

QString randomText(QRandomGenerator &random)
{
    const QStringList pieces{"a", "<", "&", "\"", "'", "]]>", " ", "\n", "\t", "é", "😀", "&amp;"};
    QString text;
    for (int i = random.bounded(6); i > 0; --i)
        text += pieces[random.bounded(pieces.size())];
    return text;
}

} // namespace

class TestOmaha : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void readsUpdateEngine()
    {
        QD_PROVES("U110");
        const omaha::Request expected{
            .version = "835.9.0",
            .track = "stable",
            .board = "amd64-usr",
            .machineId = "8f3a",
            .bootId = "{0b0c7a3e-52d1-4a6f-9c0e-3f1f2d6a7b10}",
            .oem = "qemu",
            .oemVersion = "0.0.4",
            .alephVersion = "766.5.0",
            .isOnDemand = true,
            .hasPing = true,
            .hasUpdateCheck = true,
            .events = {{3, 2, 0, "0.0.0.0"}}};
        QVERIFY(omaha::parseRequest(kEngineRequest).value() == expected);
        QVERIFY(omaha::parseRequest("\xef\xbb\xbf" + kEngineRequest).value() == expected);
        const QByteArray ours = omaha::encode(expected);
        for (const QByteArray &word : kEngineRequest.simplified().split(' ')) {
            const bool namesUpdater = word.contains("update_engine") || word.startsWith("sp=");
            if (word.contains('=') && !namesUpdater)
                QVERIFY2(ours.contains(word.left(word.lastIndexOf('"'))), word.constData());
        }
    }

    void masksErrorFlagsAndReadsTheFirstApp()
    {
        const auto request = omaha::parseRequest(
            R"(<request><app version="1"><event eventtype="3" errorcode="268435490"/></app>
               <app version="2"><updatecheck/></app></request>)");
        QCOMPARE(request->events.first().errorCode, 34);
        QCOMPARE(request->version, "1");
        QVERIFY(!request->hasUpdateCheck);
    }

    void roundTrips()
    {
        QRandomGenerator random(19);
        for (int i = 0; i < 200; ++i) {
            const auto text = [&random] { return randomText(random); };
            const auto flag = [&random] { return random.bounded(2) == 1; };
            const omaha::Request request{
                text(),
                text(),
                text(),
                text(),
                text(),
                text(),
                text(),
                text(),
                text(),
                flag(),
                flag(),
                flag(),
                {{3, random.bounded(3), random.bounded(60), text(), text()}},
                {"1.0.0", "2.0.0"},
                text()};
            QVERIFY(omaha::parseRequest(omaha::encode(request)).value() == request);
            omaha::Response response{text(), text(), "noupdate", {}, i, text(), text()};
            if (flag()) {
                response.checkStatus = "ok";
                response.update =
                    omaha::Update{"1" + text(), {"a/", "b/" + text()},   "u" + text(),
                                  1LL << 33,    QByteArray(32, char(i)), QByteArray(20, char(i)),
                                  flag()};
                response.update->extraFiles = {
                    {text(), i, QByteArray(32, 'a'), QByteArray(20, 'b')}};
            }
            QVERIFY(omaha::parseResponse(omaha::encode(response)).value() == response);
        }
        const omaha::Request control{.track = QString::fromUtf8("a\0\x1b", 3)};
        QCOMPARE(omaha::parseRequest(omaha::encode(control))->track, "a\ufffd\ufffd");
    }

    void refusesBadInput()
    {
        const QList<std::pair<QByteArray, QString>> cases{
            {"", code::badInput},
            {"<request/>", code::badInput},
            {"<response><app/></response>", code::badInput},
            {kEngineRequest.chopped(5), code::badInput},
            {"<!DOCTYPE request [<!ENTITY a 'b'>]><request><app/></request>", code::badInput},
            {"<request protocol='2.0'><app/></request>", code::unsupported},
            {"<request>" + QByteArray("<app>").repeated(omaha::kMaxDepth), code::limit},
            {"<request>" + QByteArray("<app/>").repeated(omaha::kMaxElements), code::limit},
            {kEngineRequest + QByteArray(omaha::kMaxMessageBytes, ' '), code::limit}};
        for (const auto &[xml, expected] : cases)
            QCOMPARE(omaha::parseRequest(xml).error().code, expected);
        const omaha::Update unhashed{"1.0.0", {"a/"}, "update.gz", 1};
        const QByteArray offer =
            omaha::encode(omaha::Response{.checkStatus = "ok", .update = unhashed});
        QVERIFY(omaha::parseResponse(offer).error().message.contains("SHA-256"));
    }
};

QD_TEST_MAIN(TestOmaha)
#include "tst_omaha.moc"
