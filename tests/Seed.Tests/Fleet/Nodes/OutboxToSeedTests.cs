using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.History;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>
/// Simulates block delivery from an agent's outbox to a seed without actors or a clock. Messages can be lost, duplicated, or reordered, and
/// the seed can restart at any point.
/// </summary>
public sealed class OutboxToSeedTests
{
    /// <summary>The last digit of each number selects an action, and the remaining digits are its argument.</summary>
    private static readonly Arbitrary<int[]> StepSequences = Arb.From(
        Gen.Choose(0, 99_999).ListOf(150).Select(steps => steps.ToArray()),
        steps => new[] { steps[..(steps.Length / 2)], steps[(steps.Length / 2)..] }.Where(half => half.Length < steps.Length));

    [Fact]
    public void Stores_every_block_once_and_in_order_over_an_unreliable_link() =>
        Prop.ForAll(StepSequences, steps =>
        {
            var link = new SimulatedLink(new OutboxLimits(SamplesPerBlock: 2));
            link.Run(steps);
            link.Drain();
            Assert.Equal(Enumerable.Range(1, link.SampleCount).Select(n => (long)n), link.Stored.SelectMany(GetValues));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(200));

    [Fact]
    public void Counts_every_sample_that_a_full_outbox_drops() =>
        Prop.ForAll(StepSequences, steps =>
        {
            var link = new SimulatedLink(
                new OutboxLimits(SamplesPerBlock: 2, MaxBytes: 1500, DownsampleBlockCount: 3, DownsampleFactor: 2));
            link.Run(steps);
            link.Drain();
            var counters = link.Outbox.Counters;
            var times = link.Stored.SelectMany(b => SampleBlock.Open(b.Block.Memory).ReadSamples()).Select(s => s.TimeMs).ToList();
            Assert.Equal(times.Distinct().Order(), times);

            // A block counted as shed may still have been stored if its acknowledgment was lost.
            Assert.InRange(times.Count, link.SampleCount - counters.DownsampledSamples - counters.DroppedSamples, link.SampleCount);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(200));

    [Fact]
    public void Accepts_a_downsampled_block_whose_start_is_the_first_second_of_its_interval()
    {
        var schema = new MetricSchema([MetricDescriptor.Of("number", "1", MetricKind.Gauge, 0)]);
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 12_000, DownsampleBlockCount: 6));
        for (var s = 1; s <= 2000; s++)
        {
            outbox.Add(schema, new Sample(s * 1000L, [s], []));
        }

        var downsampled = outbox.CreateSnapshot().Blocks.First(b => b.IsDownsampled);
        var offered = new BlockOffered
        {
            FirstMs = downsampled.FirstMs,
            LastMs = downsampled.LastMs,
            Samples = downsampled.Samples,
            SchemaHash = schema.Hash,
            Block = ByteString.CopyFrom(downsampled.Bytes),
        };
        Assert.Null(BlockValidator.Validate(offered, schema));
        offered.FirstMs -= 9000;
        Assert.Null(BlockValidator.Validate(offered, schema));
        offered.FirstMs -= 1000;
        Assert.NotNull(BlockValidator.Validate(offered, schema));
    }

    private static IEnumerable<long> GetValues(BlockOffered block) =>
        SampleBlock.Open(block.Block.Memory).ReadSamples().Select(s => s.Values[0]);

    /// <summary>Models both endpoints, the messages in flight, and the seed's journal.</summary>
    private sealed class SimulatedLink(OutboxLimits limits)
    {
        private const int Window = 4;
        private const ulong Incarnation = 7;
        private static readonly MetricSchema Schema = new([MetricDescriptor.Of("number", "1", MetricKind.Gauge, 0)]);
        private static readonly AgentProfile Profile = new(
            "n1", "n1", Incarnation, 0, "", new MachineInfo("", "", 1, 0, 0), ImmutableSortedDictionary<string, string>.Empty);

        private readonly List<object> _toSeed = [];
        private readonly List<BlockAcked> _toAgent = [];

        /// <summary>The journal writes that are not yet committed, in submission order.</summary>
        private readonly Queue<object> _pendingWrites = new();
        private NodeState _seed = new(Window, new SchemaPool());

        public Outbox Outbox { get; } = new(limits);

        public int SampleCount { get; private set; }

        public List<BlockOffered> Stored { get; } = [];

        private OutboxCursor Cursor => Outbox.GetOrCreateCursor("seed");

        public void Run(IEnumerable<int> steps)
        {
            Handshake();
            foreach (var step in steps)
            {
                var argument = step / 10;
                switch (step % 10)
                {
                    case 0 or 1 or 2:
                        AddSample();
                        break;
                    case 3:
                        Send();
                        break;
                    case 4 or 5 when _toSeed.Count > 0:
                        Receive(PickMessage(_toSeed, argument));
                        break;
                    case 6 when _pendingWrites.Count > 0:
                        Commit();
                        break;
                    case 7 when _toAgent.Count > 0:
                        Cursor.Acknowledge(PickMessage(_toAgent, argument).Sequence);
                        break;
                    case 8 when argument % 4 == 0:
                        Restart();
                        break;
                    case 8 or 9 when argument % 5 == 0:
                        Handshake();
                        break;
                }
            }
        }

        /// <summary>Delivers all remaining blocks without message loss.</summary>
        public void Drain()
        {
            Outbox.Flush();
            for (var rounds = 0; Outbox.Counters.Blocks > 0; rounds++)
            {
                Assert.True(rounds < 1000, $"Undelivered blocks: {Outbox.Counters.Blocks}");
                Handshake();
                Send();
                foreach (var message in _toSeed)
                {
                    Receive(message);
                }

                _toSeed.Clear();
                while (_pendingWrites.Count > 0)
                {
                    Commit();
                }

                foreach (var acked in _toAgent)
                {
                    Cursor.Acknowledge(acked.Sequence);
                }

                _toAgent.Clear();
            }
        }

        private void AddSample() => Outbox.Add(Schema, new Sample(++SampleCount * 1000L, [SampleCount], []));

        private void Send()
        {
            while (Cursor.TryGetNext(out var item))
            {
                _toSeed.Add(item.ToMessage(Profile));
            }
        }

        private void Handshake()
        {
            if (Outbox.Counters.OldestSequence > 1)
            {
                _seed.Watermarks.Abandon(Incarnation, Outbox.Counters.OldestSequence - 1);
            }

            Cursor.BeginSession(_seed.Watermarks.GetAckedSequence(Incarnation), Window);
        }

        private void Receive(object message)
        {
            switch (message)
            {
                case BlockOffered block
                    when _seed.Watermarks.Offer(Incarnation, block.Sequence) is var decision and not BlockDecision.InFlight:
                    if (decision == BlockDecision.Store)
                    {
                        _pendingWrites.Enqueue(block);
                    }
                    else
                    {
                        Ack();
                    }

                    break;
                case BlocksAbandoned abandoned when _seed.Watermarks.TrySkip(Incarnation, abandoned.AfterSequence, abandoned.UpToSequence):
                    _pendingWrites.Enqueue(abandoned);
                    break;
                case BlocksAbandoned:
                    Ack();
                    break;
            }
        }

        private void Commit()
        {
            switch (_pendingWrites.Dequeue())
            {
                case BlockOffered block:
                    Stored.Add(block);
                    _seed.Apply(new BlockStored { Offered = block }, Stored.Count);
                    break;
                case BlocksAbandoned abandoned:
                    // This message is ordered with the blocks but is not persisted.
                    _seed.Watermarks.Abandon(Incarnation, abandoned.UpToSequence);
                    break;
            }

            Ack();
        }

        /// <summary>Simulates a seed crash, after which only the committed journal entries remain.</summary>
        private void Restart()
        {
            _pendingWrites.Clear();
            _seed = new NodeState(Window, new SchemaPool());
            for (var i = 0; i < Stored.Count; i++)
            {
                _seed.Apply(new BlockStored { Offered = Stored[i] }, i + 1);
            }
        }

        private void Ack() =>
            _toAgent.Add(new BlockAcked { Incarnation = Incarnation, Sequence = _seed.Watermarks.GetAckedSequence(Incarnation) });

        /// <summary>
        /// Picks an arbitrary message to deliver. It may stay in the list as a duplicate, and another message may be dropped.
        /// </summary>
        private static T PickMessage<T>(List<T> inFlight, int argument)
        {
            var index = argument % inFlight.Count;
            var message = inFlight[index];
            if (argument / 100 % 3 > 0)
            {
                inFlight.RemoveAt(index);
            }

            if (inFlight.Count > 0 && argument / 1000 % 7 == 0)
            {
                inFlight.RemoveAt(argument % inFlight.Count);
            }

            return message;
        }
    }
}
