using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Api.Queries;

/// <summary>Holds the unsent parts of results that exceed the message size limit. When full, it drops the oldest result.</summary>
internal sealed class ResultPartStore(int maxPartBytes, Func<long> getMaxTotalBytes)
{
    private const long MaxIdleMs = 30_000;

    private readonly OrderedDictionary<ulong, (ReadOnlyMemory<byte> Unsent, long TotalBytes, long SentMs)> _results = [];

    public int MaxPartBytes => maxPartBytes;

    public PromQLResultPart Add(byte[] result, long nowMs)
    {
        while (_results.Count > 0 && _results.Values.Sum(r => r.TotalBytes) + result.Length > getMaxTotalBytes())
        {
            _results.RemoveAt(0);
        }

        return TakePart(result, result.Length, nowMs);
    }

    public IMessage GetNext(ulong cursor, long nowMs) => _results.Remove(cursor, out var result)
        ? TakePart(result.Unsent, result.TotalBytes, nowMs)
        : new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "the query result expired before it was read; try again" };

    public void RemoveIdle(long nowMs)
    {
        while (_results.Count > 0 && nowMs - _results.GetAt(0).Value.SentMs > MaxIdleMs)
        {
            _results.RemoveAt(0);
        }
    }

    private PromQLResultPart TakePart(ReadOnlyMemory<byte> rest, long totalBytes, long nowMs)
    {
        var part = new PromQLResultPart { Data = UnsafeByteOperations.UnsafeWrap(rest[..Math.Min(rest.Length, maxPartBytes)]) };
        if (rest.Length > maxPartBytes)
        {
            // The cursor is the only protection of the result against other callers, so it must not be predictable.
            part.Next = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
            _results[part.Next] = (rest[maxPartBytes..], totalBytes, nowMs);
        }

        return part;
    }
}
