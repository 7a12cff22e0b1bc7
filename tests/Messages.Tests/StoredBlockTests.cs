using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Tests;

public sealed class StoredBlockTests
{
    [Fact]
    public void In_place_parsing_matches_the_protobuf_message() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var stored = CreateRandomEvent(new Random(seed));
            var (expected, actual) = (StoredBlock.Of(stored), StoredBlock.Parse(stored.ToByteArray()));
            return expected.Block.Span.SequenceEqual(actual.Block.Span)
                && expected with { Block = default } == actual with { Block = default };
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(500));

    [Fact]
    public void Parse_rejects_an_event_without_a_block() =>
        Assert.Throws<InvalidDataException>(() => StoredBlock.Parse(new BlockStored { ReceivedMs = 5 }.ToByteArray()));

    [Fact]
    public void Parse_rejects_corrupted_input_or_stays_within_the_buffer() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var bytes = CreateRandomEvent(random).ToByteArray();
            bytes = bytes[..Math.Max(0, bytes.Length - random.Next(4))];
            for (var i = random.Next(5); i > 0 && bytes.Length > 0; i--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            try
            {
                return StoredBlock.Parse(bytes).Block.Length <= bytes.Length;
            }
            catch (InvalidDataException)
            {
                return true;
            }
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(2000));

    private static BlockStored CreateRandomEvent(Random random)
    {
        var block = new byte[random.Next(40)];
        random.NextBytes(block);
        return new BlockStored
        {
            ReceivedMs = random.NextInt64(),
            SealedBySeed = random.Next(2) == 0,
            Offered = new BlockOffered
            {
                NodeId = new string('n', random.Next(20)),
                Incarnation = (ulong)random.NextInt64(),
                Sequence = random.Next(1000),
                FirstMs = random.NextInt64(long.MinValue, long.MaxValue),
                LastMs = random.NextInt64(),
                Samples = random.Next(100),
                SchemaHash = (ulong)random.NextInt64(),
                Block = ByteString.CopyFrom(block),
            },
        };
    }
}
