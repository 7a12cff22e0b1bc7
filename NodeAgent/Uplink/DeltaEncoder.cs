using System.Security.Cryptography;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Sampling;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>
/// Creates the sample and block messages for one seed, omitting the data that the seed has already received. Live samples carry only the
/// changed values, and a large block whose samples were all sent live is replaced with its hash.
/// </summary>
internal sealed class DeltaEncoder(AgentState state)
{
    /// <summary>Smaller blocks are sent in full, because the saving does not justify encoding them again on the seed.</summary>
    public const int MinReferencedBlockBytes = 4096;

    private readonly SampleDifferences _differences = new();

    // An incarnation can outlive an uplink and even a process. With a random start, a delta never matches a sample from another encoder.
    private ulong _sequence = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private CollectedSample? _previous;
    private long _firstReferencedBlock;
    private bool _isEnabled;

    /// <summary>Makes no further assumptions about the data that the seed has received so far.</summary>
    /// <returns>The last sample sent to a seed that supports deltas, which that seed may have been unable to decode.</returns>
    public CollectedSample? Reset(bool seedSupportsDeltas)
    {
        var previous = _previous;
        _previous = null;
        _isEnabled = seedSupportsDeltas;

        // Skip the block that is being filled, because the seed may lack its first samples.
        _firstReferencedBlock = state.Outbox.Counters.LastSequence + 2;
        return previous;
    }

    public LiveSample Encode(CollectedSample sample, long nowMs)
    {
        var delta = _previous?.Schema.Hash == sample.Schema.Hash
            ? _differences.WriteSparse(sample.Sample.Values, _previous.Sample.Values)
            : null;
        var live = state.CreateLiveSample(sample, nowMs, delta);
        if (_isEnabled)
        {
            live.Sequence = unchecked(++_sequence);
            _previous = sample;
        }

        return live;
    }

    public IMessage Encode(OutboxItem item)
    {
        var message = item.ToMessage(state.Profile);
        if (_isEnabled && message is BlockOffered { Block.Length: >= MinReferencedBlockBytes } offer
            && offer.Sequence >= _firstReferencedBlock)
        {
            offer.BlockHash = ByteString.CopyFrom(SHA256.HashData(offer.Block.Span));
            offer.Block = ByteString.Empty;
            offer.SchemaHash = 0;
        }

        return message;
    }
}
