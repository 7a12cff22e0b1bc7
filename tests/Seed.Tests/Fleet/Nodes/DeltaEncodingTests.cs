using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>Connects the agent's encoder to the seed's decoder without actors.</summary>
public sealed class DeltaEncodingTests
{
    [Fact]
    public void Never_decodes_a_wrong_value_and_recovers_from_any_fault()
    {
        var (deltas, references, rejected) = (0, 0, 0);
        for (var seed = 0; seed < 40; seed++)
        {
            using var link = new SimulatedLink(seed);
            for (var second = 0; second < 150; second++)
            {
                link.InjectFault();
                link.Tick();
            }

            (deltas, references, rejected) = (deltas + link.Deltas, references + link.References, rejected + link.Rejected);
            link.Heal();
            var rejectedAfterHealing = link.Rejected;
            link.Run(20);
            Assert.True(link.Rejected == rejectedAfterHealing && link.Agent.State.Outbox.Counters.Blocks == 0, $"seed {seed}");
        }

        Assert.All([deltas, references, rejected], count => Assert.InRange(count, 50, int.MaxValue));
    }

    [Fact]
    public void Unchanged_series_cost_no_bytes_after_the_first_block()
    {
        using var link = new SimulatedLink(1);
        link.Run(10);
        var before = link.SentBytes;
        link.Run(30);
        Assert.Equal((3, 0), (link.References, link.Rejected));
        Assert.InRange((link.SentBytes - before) / 30, 1, 160);
    }

    [Theory]
    [InlineData("02")] // The column is out of range.
    [InlineData("01020002")] // A change follows the last column.
    [InlineData("00")] // The difference is missing.
    [InlineData("0080")] // The difference is truncated.
    [InlineData("FFFFFFFFFFFFFFFFFF0102")] // The offset overflows.
    public void Malformed_delta_is_rejected_and_leaves_the_previous_values_intact(string hex)
    {
        var decoder = new DeltaDecoder();
        decoder.Decode(new LiveSample { Sequence = 1, Values = { 5, 6 } });
        Assert.Null(decoder.Decode(new LiveSample { Sequence = 2, Delta = ByteString.CopyFrom(Convert.FromHexString(hex)) }));
        Assert.Equal([5, 7], decoder.Decode(new LiveSample { Sequence = 2, Delta = ByteString.CopyFrom(1, 2) })!.Values);
    }

    /// <summary>Compares everything that the seed decodes with what the agent collected.</summary>
    private sealed class SimulatedLink : IDisposable
    {
        private static readonly int[] FaultPercentages = [0, 1, 3, 15];

        private readonly int _seed;
        private readonly Random _random;
        private readonly List<(IMessage Message, object Original)> _delayed = [];
        private DeltaDecoder _decoder = new();
        private LiveSampleBuffer _buffer = new(tailBudget: null);
        private long _storedSequence;
        private bool _isResyncRequested;
        private int _faultPercent;

        public SimulatedLink(int seed)
        {
            (_seed, _random) = (seed, new Random(seed));
            Agent = new DeltaTestAgent(_random);
            Resync();
        }

        public DeltaTestAgent Agent { get; }

        public int Deltas { get; private set; }

        public int References { get; private set; }

        public int Rejected { get; private set; }

        public int SentBytes { get; private set; }

        public void InjectFault()
        {
            _faultPercent = FaultPercentages[_seed % FaultPercentages.Length];
            switch (_random.Next(200))
            {
                case 0:
                    (_decoder, _buffer) = (new DeltaDecoder(), new LiveSampleBuffer(tailBudget: null));
                    break;
                case 1:
                    Agent.Encoder = new DeltaEncoder(Agent.State);
                    Resync();
                    break;
                case 2 or 3:
                    Agent.Schema = DeltaTestAgent.Schemas[_random.Next(DeltaTestAgent.Schemas.Length)];
                    break;
                case 4 or 5:
                    Agent.TimeMs -= _random.Next(1, 15) * 1000;
                    break;
                case < 30 when _delayed.Count > 0:
                    var (message, original) = _delayed[_random.Next(_delayed.Count)];
                    Receive(message, original);
                    break;
            }
        }

        /// <summary>Stops fault injection and allows time for the pending block and any retransmissions.</summary>
        public void Heal()
        {
            _faultPercent = 0;
            Run(40);
        }

        public void Run(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                Tick();
            }
        }

        public void Tick()
        {
            SendSample(Agent.Collect());
            SendBlocks();
            if (_isResyncRequested)
            {
                _isResyncRequested = false;
                if (!IsFaulty())
                {
                    Resync();
                }
            }
        }

        public void Dispose() => Agent.Dispose();

        private bool IsFaulty() => _random.Next(100) < _faultPercent;

        private void Resync()
        {
            if (Agent.Encoder.Reset() is { } lastSent)
            {
                SendSample(lastSent);
            }

            Agent.Cursor.BeginSession(_storedSequence, 16);
            SendBlocks();
        }

        private void SendSample(CollectedSample sample) => Send(Agent.Encoder.Encode(sample, 0), sample);

        private void SendBlocks()
        {
            while (Agent.Cursor.TryGetNext(out var item))
            {
                Send(Agent.Encoder.Encode(item), item);
            }
        }

        // Any message can arrive again later, which covers both duplication and reordering.
        private void Send(IMessage message, object original)
        {
            SentBytes += message.CalculateSize();
            var received = message.Descriptor.Parser.ParseFrom(message.ToByteArray());
            _delayed.Add((received, original));
            _delayed.RemoveRange(0, Math.Max(0, _delayed.Count - 6));
            if (!IsFaulty())
            {
                Receive(received, original);
            }
        }

        private void Receive(IMessage message, object original)
        {
            var isDecoded = message is LiveSample live
                ? ReceiveSample(live, (CollectedSample)original)
                : ReceiveBlock((BlockOffered)message, (OutboxItem)original);
            Rejected += isDecoded ? 0 : 1;
            _isResyncRequested |= !isDecoded;
        }

        private bool ReceiveSample(LiveSample live, CollectedSample original)
        {
            if (_decoder.Decode(live) is not { } decoded)
            {
                return false;
            }

            Assert.True(
                decoded.SchemaHash == original.Schema.Hash && decoded.Values.SequenceEqual(original.Sample.Values), $"seed {_seed}");
            Deltas += live.HasDelta ? 1 : 0;

            // The rate limit can drop a sample after it is decoded.
            if (!IsFaulty())
            {
                _buffer.Add(live, decoded.Values, original.Schema, NodeSummaryReader.ForSchema(original.Schema));
            }

            return true;
        }

        private bool ReceiveBlock(BlockOffered offer, OutboxItem original)
        {
            if ((offer.BlockHash.IsEmpty ? offer : DeltaDecoder.RebuildBlock(offer, _buffer.Tail)) is not { } block)
            {
                return false;
            }

            Assert.True(block.Equals(original.ToMessage(Agent.State.Profile)), $"seed {_seed}");
            References += offer.BlockHash.IsEmpty ? 0 : 1;
            if (block.Sequence == _storedSequence + 1)
            {
                Agent.Cursor.Acknowledge(++_storedSequence);
                _buffer.Tail.MarkStored(block.Incarnation, block.FirstMs, block.LastMs);
            }

            // After a lost block, the agent's acknowledgment timeout has the same effect as a resync.
            return block.Sequence <= _storedSequence;
        }
    }
}
