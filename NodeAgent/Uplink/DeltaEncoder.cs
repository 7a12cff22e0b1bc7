using System.Security.Cryptography;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Sampling;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>
/// Creates the sample and block messages for one seed, omitting the data that the seed has already received. Live samples carry only the
/// changed values, and a large block of the default length whose samples were all sent live is replaced with its hash.
/// </summary>
internal sealed class DeltaEncoder(AgentState state)
{
    /// <summary>Smaller blocks are sent in full, because the bandwidth savings do not justify re-encoding them on the seed.</summary>
    public const int MinReferencedBlockBytes = 4096;

    private readonly SampleDifferences _differences = new();

    // Start at a random value so that sequence numbers do not collide between encoders that share an incarnation, such as after a reconnect
    // or a process restart.
    private ulong _sequence = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private CollectedSample? _previous;
    private long _firstReferencedBlock;

    /// <summary>Discards the delta baseline, so that the next sample is sent in full.</summary>
    /// <returns>The previous baseline, which the seed may have failed to decode, or null if there is none.</returns>
    public CollectedSample? Reset()
    {
        var previous = _previous;
        _previous = null;

        // Skip the current block, because the seed may not have received its earlier samples.
        _firstReferencedBlock = state.Outbox.Counters.LastSequence + 2;
        return previous;
    }

    public LiveSample Encode(CollectedSample sample, long nowMs)
    {
        var delta = _previous?.Schema.Hash == sample.Schema.Hash
            ? _differences.WriteSparse(sample.Sample.Values, _previous.Sample.Values)
            : null;
        var live = state.CreateLiveSample(sample, nowMs, delta);
        live.Sequence = unchecked(++_sequence);
        _previous = sample;
        return live;
    }

    public IMessage Encode(OutboxItem item)
    {
        var message = item.ToMessage(state.Profile);
        if (message is BlockOffered { Block.Length: >= MinReferencedBlockBytes } offer
            && offer.Samples <= BlockLength.DefaultSeconds && offer.Sequence >= _firstReferencedBlock)
        {
            offer.BlockHash = ByteString.CopyFrom(SHA256.HashData(offer.Block.Span));
            offer.Block = ByteString.Empty;
            offer.SchemaHash = 0;
        }

        return message;
    }
}
