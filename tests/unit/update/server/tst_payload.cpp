// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/error_codes.h"
#include "agent/update/server/engine/payload.h"
#include "tests/support/crau_payload.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::update::server;

class TestPayload : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void findsEveryBlobAndRefusesEveryTruncation()
    {
        QRandomGenerator random(29);
        for (int round = 0; round < 50; ++round) {
            QByteArrayList data;
            for (int i = random.bounded(1, 6); i > 0; --i)
                data.append(QByteArray(random.bounded(1, 300), char(random.bounded(256))));
            const QByteArray file = test::crauPayload(data, QByteArray(random.bounded(40), 's'));
            const QList<PayloadBlob> blobs = parsePayload(file, file.size()).value();
            QCOMPARE(blobs.size(), data.size());
            for (qsizetype i = 0; i < blobs.size(); ++i) {
                QCOMPARE(file.mid(blobs[i].offset, blobs[i].sizeBytes), data[i]);
                QCOMPARE(
                    blobs[i].sha256, QCryptographicHash::hash(data[i], QCryptographicHash::Sha256));
            }
            for (qsizetype size = 0; size < file.size(); ++size)
                QCOMPARE(parsePayload(file.first(size), size).error().code, code::corrupt);
            QVERIFY(!parsePayload(file + 'x', file.size() + 1));
        }
    }

    void namesWhatIsWrong()
    {
        const auto errorOf = [](qsizetype at, char byte) {
            QByteArray file = test::crauPayload({"data"}, "signature");
            file[at] = byte;
            return parsePayload(file, file.size()).error().text();
        };
        QVERIFY(errorOf(11, 2).contains("the format 2"));
        QVERIFY(errorOf(12, 1).contains("larger than 16 MiB"));
        QVERIFY(errorOf(21, 0x7f).contains("malformed"));
        QVERIFY(errorOf(23, 1).contains("has a gap"));
        QVERIFY(errorOf(25, 0).contains("no data"));
    }

    void describesErrorCodes()
    {
        QCOMPARE(describeEngineError(9), "the download failed (error code 9)");
        QVERIFY(describeEngineError(43).contains("sent to PCR_POLICY_SERVER"));
        QCOMPARE(describeEngineError(2404), "HTTP status 404 (error code 2404)");
        QCOMPARE(describeEngineError(77), "error code 77");
    }
};

QD_TEST_MAIN(TestPayload)
#include "tst_payload.moc"
