// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/delta/make_delta.h"
#include "shared/base/random.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "tests/support/proof.h"

#include <QProcess>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::update;
using namespace qd::update::delta;

namespace {

constexpr int kLevel = 3;
constexpr qsizetype kBlockBytes = 128 << 10;

/// Compresses to about a half.
QByteArray programOf(qsizetype size, quint64 seed)
{
    SeededRandom random(seed);
    QByteArray bytes(size, 0);
    for (char &byte : bytes)
        byte = char(random.next() & 15);
    return bytes;
}

/// What matters of a squashfs: the level in its options, and blocks that are zstd frames.
QByteArray squashed(const QByteArrayList &files, int level = kLevel)
{
    QByteArray image = QByteArray("hsqs").leftJustified(102, 0);
    image[25] = 4;
    image[98] = kLevel;
    for (const QByteArray &file : files) {
        for (qsizetype offset = 0; offset < file.size(); offset += kBlockBytes)
            image += compressFrame(file.mid(offset, kBlockBytes), level).value();
    }
    return image + "tables";
}

QByteArray packed(const QString &version, const QByteArray &image, const QString &board = "b")
{
    static const QByteArray key = generateKeyPair().value().privateKey;
    return signHeader({version, board, image.size(), sha256Hex(image).toLatin1()}, key).value() +
           image;
}

ReadBase readerOf(const QByteArray &base)
{
    return [base](qint64 offset, qint64 size) -> Result<QByteArray> {
        if (offset + size > base.size())
            return fail(code::corrupt, "beyond the base");
        return base.mid(offset, size);
    };
}

Result<QByteArray> rebuilt(const QByteArray &delta, const QByteArray &base)
{
    QD_TRY_ASSIGN(prefix, parsePrefix(delta.left(kPrefixBytes)));
    QByteArray file = prefix->releaseHeader;
    for (qint64 offset = kPrefixBytes; offset < delta.size();) {
        QD_TRY_ASSIGN(length, parseLength(delta.mid(offset, kLengthBytes)));
        QD_TRY_ASSIGN(
            part, applySegment(delta.mid(offset + kLengthBytes, *length), readerOf(base)));
        file += *part;
        offset += kLengthBytes + *length;
    }
    return file;
}

} // namespace

class TstDelta : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void anInsertionThatChangesEveryCompressedBlockCostsLittle()
    {
        const QByteArray system = programOf(1 << 20, 1);
        const QByteArray program = programOf(kMaxReferenceBytes + (1 << 20), 2);
        const QByteArray base = squashed({system, program});
        const QByteArray release = packed("2.0.0", squashed({system, "new" + program}));
        const QByteArray delta = makeDelta(packed("1.0.0", base), release).value();
        QVERIFY2(delta.size() < release.size() / 100, qPrintable(QString::number(delta.size())));
        QVERIFY(rebuilt(delta, base).value() == release);
        QCOMPARE(parsePrefix(delta.left(kPrefixBytes))->baseVersion, "1.0.0");

        const QByteArray other = squashed({system, programOf(program.size(), 3)});
        QCOMPARE(rebuilt(delta, other).error().code, code::corrupt);
    }

    void theFixtureOfFormat1IsApplied()
    {
        const QTemporaryDir root;
        const QString archive =
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/compatibility/state-d7ef3b7e.tar.xz";
        QCOMPARE(QProcess::execute("tar", {"-xof", archive, "-C", root.path(), "./delta"}), 0);
        const auto file = [&root](const QString &name) {
            return readOrEmpty(root.filePath("delta/" + name));
        };
        QVERIFY(rebuilt(file("2.delta"), file("1.img")).value() == file("2.release"));
    }

    void anyImageIsRebuilt()
    {
        const QByteArray program = programOf(300'000, 1);
        const QByteArrayList images{
            "x",
            program,
            "new" + program,
            squashed({program}),
            squashed({program}, 7),
            "\x28\xb5\x2f\xfd" + program,
            QByteArray(kMaxPartBytes + 1, 0)};
        for (const QByteArray &base : images) {
            for (const QByteArray &image : images.mid(0, base == images.last() ? 99 : 6)) {
                const QByteArray release = packed("2.0.0", image);
                const QByteArray delta = makeDelta(packed("1.0.0", base), release).value();
                QVERIFY(rebuilt(delta, base).value() == release);
            }
        }
    }

    void unrelatedOrDamagedReleasesAreRefused()
    {
        const QByteArray base = packed("1.0.0", "old");
        QCOMPARE(makeDelta(base, packed("2.0.0", "new", "c")).error().code, code::badInput);
        QCOMPARE(makeDelta(base, base).error().code, code::badInput);
        QCOMPARE(makeDelta(base, packed("2.0.0", "new").chopped(1)).error().code, code::corrupt);
        QCOMPARE(makeDelta("short", base).error().code, code::corrupt);
    }

    void aSegmentCannotExceedTheLimits()
    {
        const ReadBase base = readerOf(QByteArray(kMaxPartBytes, 0));
        const QByteArray patch = compressFrame("abc", 1).value();
        const auto errorOf = [&base](const QList<Step> &steps, const QByteArray &bytes) {
            const auto part = applySegment(encodeSegment(steps, bytes).mid(kLengthBytes), base);
            return part ? QString() : part.error().text().section(": ", 1);
        };
        const Step literal{Step::Literal, 0, 0, 3};
        const Step reference{Step::ReferToBytes, 0, 0, kMaxFrameBytes};
        QCOMPARE(errorOf({literal}, patch), "");
        QCOMPARE(errorOf({literal, literal}, patch), "a patch is too short");
        QCOMPARE(errorOf({reference}, patch), "a segment yields nothing");
        QCOMPARE(errorOf(QList<Step>(9, reference) << literal, patch), "a reference is too long");
        QCOMPARE(
            errorOf({{Step::Copy, 0, 0, kMaxPartBytes}, literal}, patch),
            "a segment yields too much");
        QCOMPARE(errorOf({{Step::Frame, 23, 0, 3}}, patch), "invalid step");
        const QByteArray large = compressFrame(QByteArray(kMaxPartBytes + 1, 0), 1).value();
        QCOMPARE(errorOf({literal}, large), "invalid frame");
        QVERIFY(!parseLength("\x7f\xff\xff\xff"));
        QCOMPARE(
            parsePrefix(QByteArray("QDDELTA/2\n").leftJustified(kPrefixBytes, 0)).error().code,
            code::unsupported);
    }
};

QD_TEST_MAIN(TstDelta)
#include "tst_delta.moc"
