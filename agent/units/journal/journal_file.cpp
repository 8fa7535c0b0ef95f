// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/journal_file.h"

#include "agent/units/journal/hashes.h"

#include <QUuid>
#include <algorithm>
#include <atomic>

namespace qd::journal {

using namespace format;

namespace {

constexpr quint64 kStep = 8 * 1024 * 1024; ///< by which a file grows
constexpr quint64 kFieldChains = 333;
constexpr quint64 kFewestDataChains = 2047;
constexpr quint64 kUsualDataBytes = 576; ///< of a file for each chain, as journald reckons
constexpr quint32 kFewestSlots = 4;
constexpr quint32 kMostSlots = 16 * 1024; ///< of one array; half of the last one is empty

constexpr quint64 aligned(quint64 bytes)
{
    return (bytes + kAlignment - 1) / kAlignment * kAlignment;
}

Id newId()
{
    const QByteArray bytes = QUuid::createUuid().toRfc4122();
    Id out{};
    std::copy(bytes.begin(), bytes.end(), out.begin());
    return out;
}

template <class T>
constexpr ObjectType typeOf = std::is_same_v<T, Data> ? DataObject : FieldObject;

template <class T>
QByteArrayView payloadOf(const T &object)
{
    return {
        reinterpret_cast<const char *>(&object) + sizeof(T),
        qsizetype(object.object.size - sizeof(T))};
}

quint32 slotsOf(const EntryList &list)
{
    return quint32((list.object.size - sizeof(EntryList)) / sizeof(quint32));
}

template <class T>
quint32_le *slotsBehind(T &object)
{
    return reinterpret_cast<quint32_le *>(reinterpret_cast<char *>(&object) + sizeof(T));
}

/// What comes before is there for a reader who sees what comes behind.
void publish()
{
    std::atomic_thread_fence(std::memory_order_release);
}

/// Words that are replaced by a new datum and a new field: in chains, and in what names them.
constexpr quint64 kWordsOfField = 7;
/// By the next entry that a datum has: its place in an array, that array, and the count.
constexpr quint64 kWordsOfLink = 5;

/// For fields that the file may not have yet.
quint64 roomFor(const QList<JournalField> &fields)
{
    quint64 out = UndoLog::roomFor(kWordsOfField * quint64(fields.size()));
    for (const JournalField &field : fields)
        out += aligned(sizeof(Data) + quint64(field.name.size() + 1 + field.value.size())) +
               aligned(sizeof(Field) + quint64(field.name.size()));
    return out;
}

} // namespace

bool isFieldName(QByteArrayView name)
{
    if (name.isEmpty() || name.size() > 64 || name.startsWith("__"))
        return false;
    if (name.front() >= '0' && name.front() <= '9')
        return false;
    return std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    });
}

Result<std::unique_ptr<JournalFile>>
JournalFile::create(const QString &path, const FileOrigin &origin, quint64 most)
{
    std::unique_ptr<JournalFile> file(new JournalFile);
    auto made =
        file->m_file.open(path, MappedFile::Mode::Create, std::clamp(most, kStep, kMostBytes));
    if (made)
        made = file->begin(origin);
    if (!made)
        return fail(made.error());
    return file;
}

Result<std::unique_ptr<JournalFile>>
JournalFile::reopen(const QString &path, const FileOrigin &origin, quint64 most)
{
    std::unique_ptr<JournalFile> file(new JournalFile);
    auto opened =
        file->m_file.open(path, MappedFile::Mode::Existing, std::clamp(most, kStep, kMostBytes));
    if (opened)
        opened = file->goOn(origin);
    if (!opened)
        return fail(opened.error());
    return file;
}

Result<void> JournalFile::begin(const FileOrigin &origin)
{
    const quint64 fieldBytes = kFieldChains * sizeof(HashItem);
    const quint64 dataBytes =
        std::max(m_file.most() / kUsualDataBytes, kFewestDataChains) * sizeof(HashItem);
    const quint64 first = sizeof(Header) + fieldBytes + dataBytes + 2 * sizeof(Object);
    if (auto room = m_file.grow(std::max(first, kStep)); !room)
        return room;
    Header &head = header();
    head.signature = kSignature;
    head.incompatibleFlags = KeyedHash | Compact;
    head.state = Online;
    head.fileId = newId();
    head.machineId = origin.machineId;
    head.bootId = origin.bootId;
    head.seqnumId = origin.seqnumId == Id{} ? head.fileId : origin.seqnumId;
    head.tailEntrySeqnum = origin.seqnum;
    head.headerSize = sizeof(Header);
    head.arenaSize = m_file.size() - sizeof(Header);
    m_end = sizeof(Header);
    head.fieldHashTableOffset =
        allocate(FieldHashTable, sizeof(Object) + fieldBytes) + sizeof(Object);
    head.fieldHashTableSize = fieldBytes;
    head.dataHashTableOffset = allocate(DataHashTable, sizeof(Object) + dataBytes) + sizeof(Object);
    head.dataHashTableSize = dataBytes;
    m_bootId = origin.bootId;
    m_originFields = origin.fields;
    m_isOnline = true;
    return {};
}

Result<void> JournalFile::goOn(const FileOrigin &origin)
{
    const auto refuse = [](const char *why) {
        return fail(code::corrupt, QStringLiteral("the journal file %1").arg(QLatin1String(why)));
    };
    const quint64 bytes = m_file.size();
    if (bytes < sizeof(Header) || header().signature != kSignature)
        return refuse("is not a journal file");
    const Header &head = header();
    // What memory had of it when its writer was killed, the kernel still has.
    const bool wasKilled = head.state == Online && head.bootId == origin.bootId;
    if (head.state != Offline && !wasKilled)
        return refuse("was not closed cleanly");
    if (head.machineId != origin.machineId || head.incompatibleFlags != (KeyedHash | Compact) ||
        head.compatibleFlags != 0 || head.headerSize != sizeof(Header))
        return refuse("belongs to another machine or has another format");
    if (wasKilled && !m_undo.takeBack())
        return refuse("is damaged");
    const auto isTable = [&](quint64 offset, quint64 size) {
        return offset % kAlignment == 0 && offset >= sizeof(Header) && size >= sizeof(HashItem) &&
               size <= bytes && offset <= bytes - size;
    };
    const quint64 tail = head.tailObjectOffset;
    if (!isTable(head.dataHashTableOffset, head.dataHashTableSize) ||
        !isTable(head.fieldHashTableOffset, head.fieldHashTableSize) ||
        !isTable(tail, sizeof(HashItem)))
        return refuse("is damaged");
    const quint64 tailBytes = reinterpret_cast<const Object *>(m_file.at(tail))->size;
    if (tailBytes < sizeof(Object) || tailBytes > bytes || aligned(tail + tailBytes) > bytes)
        return refuse("is damaged");
    m_end = aligned(tail + tailBytes);
    if (!hasItsHashes())
        return refuse("is damaged");
    // A writer may have been killed while the file grew. journalctl ignores a file that has
    // objects beyond its arena.
    header().arenaSize = bytes - sizeof(Header);
    m_bootId = origin.bootId;
    m_originFields = origin.fields;
    m_isOnline = wasKilled;
    return {};
}

/// By the first datum: without its key nothing in it would be found again.
bool JournalFile::hasItsHashes() const
{
    const quint64 first = aligned(header().dataHashTableOffset + header().dataHashTableSize);
    if (first >= m_end)
        return true;
    const Data *data = object<Data>(first, DataObject);
    return data && data->hash == sipHash(payloadOf(*data), header().fileId);
}

/// The disk knows that the file is written to before it is.
Result<void> JournalFile::goOnline()
{
    if (m_isOnline)
        return {};
    header().bootId = m_bootId;
    header().state = Online;
    m_isOnline = true;
    return m_file.sync();
}

Result<void> JournalFile::sync()
{
    if (!m_isOnline)
        return {};
    if (auto done = m_file.sync(); !done)
        return done;
    header().state = Offline;
    m_isOnline = false;
    return m_file.sync();
}

void JournalFile::archive()
{
    header().state = Archived;
    header().arenaSize = m_end - sizeof(Header);
    m_file.cut(m_end);
}

FileOrigin JournalFile::origin() const
{
    return {
        header().machineId, m_bootId, m_originFields, header().seqnumId, header().tailEntrySeqnum};
}

template <class T>
T *JournalFile::object(quint64 offset, ObjectType type) const
{
    if (offset < sizeof(Header) || offset % kAlignment != 0 || offset > m_end ||
        sizeof(T) > m_end - offset)
        return nullptr;
    auto *found = reinterpret_cast<Object *>(m_file.at(offset));
    if (found->type != type || found->size < sizeof(T) || found->size > m_end - offset)
        return nullptr;
    return reinterpret_cast<T *>(found);
}

Result<void> JournalFile::reserve(quint64 bytes)
{
    const quint64 wanted =
        m_end + bytes + UndoLog::roomFor(sizeof(Header) / sizeof(quint64)) + UndoLog::kRoom;
    if (wanted <= m_file.size())
        return {};
    const quint64 steps = (wanted + kStep - 1) / kStep * kStep;
    // The last step may be a smaller one.
    const quint64 next = steps <= m_file.most() ? steps : std::max(wanted, m_file.most());
    if (auto room = m_file.grow(next); !room)
        return room;
    header().arenaSize = m_file.size() - sizeof(Header);
    return {};
}

void JournalFile::beginChange()
{
    m_undo.begin(m_end);
    m_undo.keep(&header(), sizeof(Header));
}

/// Within what is reserved. Empty, but for its head.
JournalFile::Offset JournalFile::allocate(ObjectType type, quint64 bytes)
{
    const quint64 offset = m_end;
    auto *made = reinterpret_cast<Object *>(m_file.at(offset));
    memset(static_cast<void *>(made), 0, bytes); // a change that was taken back may have been here
    made->type = type;
    made->size = bytes;
    m_end = aligned(offset + bytes);
    publish();
    header().tailObjectOffset = offset;
    header().objects = header().objects + 1;
    return Offset(offset);
}

HashItem &JournalFile::chainOf(quint64 table, quint64 bytes, quint64 hash) const
{
    return reinterpret_cast<HashItem *>(m_file.at(table))[hash % (bytes / sizeof(HashItem))];
}

/// What has m_payload in a chain; 0 when nothing has.
template <class T>
JournalFile::Offset JournalFile::find(HashItem &chain, quint64 hash, quint64_le &deepest) const
{
    quint64 depth = 0;
    for (quint64 at = chain.headOffset; at != 0; ++depth) {
        const T *one = object<T>(at, typeOf<T>);
        if (!one)
            return 0;
        if (one->hash == hash && payloadOf(*one) == m_payload)
            return Offset(at);
        // Chains lead forward: one that is damaged is no circle.
        at = one->nextHashOffset > at ? quint64(one->nextHashOffset) : 0;
    }
    if (depth > deepest)
        deepest = depth;
    return 0;
}

/// m_payload as a new object at the end of its chain.
template <class T>
JournalFile::Offset JournalFile::add(HashItem &chain, quint64 hash)
{
    const Offset offset = allocate(typeOf<T>, sizeof(T) + quint64(m_payload.size()));
    auto *made = reinterpret_cast<T *>(m_file.at(offset));
    made->hash = hash;
    memcpy(made + 1, m_payload.constData(), size_t(m_payload.size()));
    publish();
    m_undo.keep(&chain, sizeof chain);
    if (T *last = object<T>(chain.tailOffset, typeOf<T>)) {
        m_undo.keep(&last->nextHashOffset, sizeof last->nextHashOffset);
        last->nextHashOffset = offset;
    } else {
        chain.headOffset = offset;
    }
    chain.tailOffset = offset;
    return offset;
}

JournalFile::Offset JournalFile::fieldOf(const QByteArray &name)
{
    m_payload = name;
    const quint64 hash = sipHash(m_payload, header().fileId);
    HashItem &chain = chainOf(header().fieldHashTableOffset, header().fieldHashTableSize, hash);
    if (const Offset known = find<Field>(chain, hash, header().fieldHashChainDepth))
        return known;
    header().fields = header().fields + 1;
    return add<Field>(chain, hash);
}

void JournalFile::addOne(const JournalField &field)
{
    const qsizetype size = std::min(field.value.size(), kMostValue);
    m_payload.resize(0);
    m_payload.append(field.name).append('=').append(field.value.constData(), size);
    const quint64 hash = sipHash(m_payload, header().fileId);
    m_xorHash ^= jenkinsHash(m_payload);
    HashItem &chain = chainOf(header().dataHashTableOffset, header().dataHashTableSize, hash);
    Offset offset = find<Data>(chain, hash, header().dataHashChainDepth);
    if (offset == 0) {
        offset = add<Data>(chain, hash);
        header().data = header().data + 1;
        if (auto *owner = object<Field>(fieldOf(field.name), FieldObject)) {
            object<Data>(offset, DataObject)->nextFieldOffset = owner->headDataOffset;
            publish();
            m_undo.keep(&owner->headDataOffset, sizeof owner->headDataOffset);
            owner->headDataOffset = offset;
        }
    }
    m_data.push_back(offset);
}

void JournalFile::addAll(const QList<JournalField> &fields)
{
    qsizetype bytes = 0;
    for (const JournalField &field : fields) {
        bytes += std::min(field.value.size(), kMostValue);
        if (isFieldName(field.name) && bytes <= kMostValues && m_data.size() < size_t(kMostFields))
            addOne(field);
    }
}

/// By their address: the work is done once for all entries that share them.
void JournalFile::addCommon(const QList<JournalField> &fields)
{
    if (fields.isEmpty())
        return;
    constexpr qsizetype kMostKnown = 1024; // those whose speakers are gone go with them
    auto known = m_known.constFind(fields.constData());
    if (known == m_known.cend()) {
        if (m_known.size() >= kMostKnown)
            m_known.clear();
        const auto before = std::exchange(m_data, {});
        const quint64 hashBefore = std::exchange(m_xorHash, 0);
        addAll(fields);
        known = m_known.insert(
            fields.constData(), Known{fields, std::exchange(m_data, before), m_xorHash});
        m_xorHash = hashBefore;
    }
    m_data.insert(m_data.end(), known->data.begin(), known->data.end());
    m_xorHash ^= known->xorHash;
}

Result<void> JournalFile::append(const JournalEntry &entry)
{
    if (m_file.isBroken())
        return fail(code::corrupt, QStringLiteral("the journal file is no longer writable"));
    if (auto online = goOnline(); !online)
        return online;
    const auto roomIfNew = [this](const QList<JournalField> &common) {
        return m_known.contains(common.constData()) ? 0 : roomFor(common);
    };
    const quint64 room =
        roomFor(entry.fields) + roomIfNew(entry.common) + roomIfNew(m_originFields);
    if (auto reserved = reserve(room); !reserved)
        return reserved;
    beginChange();
    addFields(entry);
    m_undo.commit();
    if (m_data.empty())
        return fail(code::badInput, QStringLiteral("the journal entry has no valid field"));
    if (auto reserved = reserve(roomForEntry()); !reserved)
        return reserved;
    beginChange();
    writeEntry(entry);
    m_undo.commit();
    return {};
}

/// Into m_data; nothing when the entry itself has none that is valid.
void JournalFile::addFields(const JournalEntry &entry)
{
    m_data.clear();
    m_xorHash = 0;
    addAll(entry.fields);
    addCommon(entry.common);
    if (m_data.empty())
        return;
    addCommon(m_originFields);
    std::sort(m_data.begin(), m_data.end());
    m_data.erase(std::unique(m_data.begin(), m_data.end()), m_data.end());
}

quint64 JournalFile::roomForEntry() const
{
    const auto roomForList = [](quint32 slotCount) {
        return slotCount == 0 ? 0 : aligned(sizeof(EntryList) + slotCount * sizeof(quint32));
    };
    quint64 room = aligned(sizeof(Entry) + m_data.size() * sizeof(quint32)) +
                   UndoLog::roomFor(kWordsOfLink * (m_data.size() + 1));
    room += roomForList(slotsToAdd(header()));
    for (const Offset offset : m_data) {
        const auto *data = object<Data>(offset, DataObject);
        room += data && data->entries > 0 ? roomForList(slotsToAdd(*data)) : 0;
    }
    return room;
}

/// Of the array that the next entry of `owner` (a datum, or the file itself) wants; 0 when the last
/// one has room.
template <class T>
quint32 JournalFile::slotsToAdd(const T &owner) const
{
    const auto *last = object<EntryList>(owner.tailEntryArrayOffset, EntryArray);
    if (last && owner.tailEntryArrayEntries < slotsOf(*last))
        return 0;
    return quint32(std::clamp<quint64>(owner.entries * 2, kFewestSlots, kMostSlots));
}

template <class T>
void JournalFile::link(T &owner, Offset entry)
{
    auto *list = object<EntryList>(owner.tailEntryArrayOffset, EntryArray);
    if (const quint32 slotCount = slotsToAdd(owner)) {
        const Offset next = allocate(EntryArray, sizeof(EntryList) + slotCount * sizeof(quint32));
        header().entryArrays = header().entryArrays + 1;
        quint64_le &place = list ? list->nextOffset : owner.entryArrayOffset;
        m_undo.keep(&place, sizeof place);
        place = next;
        owner.tailEntryArrayOffset = next;
        owner.tailEntryArrayEntries = 0;
        list = object<EntryList>(next, EntryArray);
    }
    const quint32 taken = owner.tailEntryArrayEntries;
    quint32_le &place = slotsBehind(*list)[taken];
    m_undo.keep(&place, sizeof place);
    place = entry;
    owner.tailEntryArrayEntries = taken + 1;
    publish();
    owner.entries = owner.entries + 1;
}

void JournalFile::writeEntry(const JournalEntry &entry)
{
    Header &head = header();
    const quint64 seqnum = head.tailEntrySeqnum + 1;
    const Offset offset = allocate(EntryObject, sizeof(Entry) + m_data.size() * sizeof(quint32));
    auto *made = reinterpret_cast<Entry *>(m_file.at(offset));
    made->seqnum = seqnum;
    made->realtime = quint64(entry.realtimeUs);
    made->monotonic = quint64(entry.monotonicUs);
    made->bootId = m_bootId;
    made->xorHash = m_xorHash;
    std::copy(m_data.begin(), m_data.end(), slotsBehind(*made));
    publish();
    head.tailEntrySeqnum = seqnum;
    head.tailEntryRealtime = made->realtime;
    head.tailEntryMonotonic = made->monotonic;
    head.bootId = m_bootId;
    if (head.entries == 0) {
        head.headEntrySeqnum = seqnum;
        head.headEntryRealtime = made->realtime;
    }
    link(head, offset);
    for (const Offset at : m_data) {
        auto *data = object<Data>(at, DataObject);
        if (!data)
            continue;
        m_undo.keep(&data->entries, sizeof(Data) - offsetof(Data, entries));
        if (data->entries > 0) {
            link(*data, offset);
            continue;
        }
        m_undo.keep(&data->entryOffset, sizeof data->entryOffset);
        data->entryOffset = offset;
        publish();
        data->entries = 1;
    }
}

} // namespace qd::journal
