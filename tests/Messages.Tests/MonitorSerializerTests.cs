using System.Reflection;
using System.Runtime.Serialization;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Tests;

public sealed class MonitorSerializerTests
{
    private readonly MonitorSerializer _serializer = new(null!);

    [Fact]
    public void Every_top_level_message_type_is_registered()
    {
        var all = typeof(MonitorSerializer).Assembly.GetTypes()
            .Where(t => t is { IsClass: true, IsNested: false } && typeof(IMessage).IsAssignableFrom(t))
            .ToList();
        var nestedTypes = all.SelectMany(t => GetDescriptor(t).Fields.InDeclarationOrder())
            .Where(f => f.FieldType == Google.Protobuf.Reflection.FieldType.Message)
            .Select(f => f.MessageType.ClrType)
            .ToHashSet();
        // These messages are exchanged before the actor system starts. See enrollment.proto.
        Type[] enrollmentFrames = [typeof(EnrollmentGreeting), typeof(EnrollmentRequest), typeof(EnrollmentResponse)];

        // These messages are stored in their own tables or files, outside the journal.
        Type[] storedRows = [typeof(RawHour), typeof(RollupRow), typeof(AgentRun), typeof(HostEventRecord)];
        var missing = all.Except(MonitorSerializer.Types).Except(enrollmentFrames).Except(storedRows).Where(t => !nestedTypes.Contains(t));
        Assert.Empty(missing);
        Assert.NotEmpty(all);
    }

    [Fact]
    public void Manifests_are_unique_and_do_not_reuse_retired_values()
    {
        var manifests = MonitorSerializer.Types.Select(t => _serializer.Manifest(Activator.CreateInstance(t)!)).ToList();
        Assert.Equal(manifests.Count, manifests.Distinct().Count());
        Assert.Empty(manifests.Intersect(MonitorSerializer.Retired));
    }

    [Fact]
    public void Every_registered_type_round_trips()
    {
        foreach (var type in MonitorSerializer.Types)
        {
            var message = Activator.CreateInstance(type)!;
            var deserialized = _serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));
            Assert.Equal(message, deserialized);
            Assert.IsType(type, deserialized);
        }
    }

    public static TheoryData<string> FixtureManifests => [.. Directory
        .GetFiles(WireFixtureDirectory, "*.bin")
        .Select(f => Path.GetFileNameWithoutExtension(f))
        .Where(n => n.All(char.IsAsciiLetterOrDigit))
        .Except(MonitorSerializer.Retired)];

    private static string WireFixtureDirectory => Path.Combine(AppContext.BaseDirectory, "Fixtures", "wire");

    [Theory]
    [MemberData(nameof(FixtureManifests))]
    public void Deserializes_wire_fixtures_without_data_loss(string manifest)
    {
        var bytes = File.ReadAllBytes(Path.Combine(WireFixtureDirectory, manifest + ".bin"));
        var message = (IMessage)_serializer.FromBinary(bytes, manifest);
        Assert.True(message.CalculateSize() >= bytes.Length, "Some fields were lost during deserialization.");
        Assert.Equal(manifest, _serializer.Manifest(message));
    }

    [Fact]
    public void Every_manifest_has_a_wire_fixture()
    {
        var missing = MonitorSerializer.Types
            .Select(MonitorSerializer.ManifestOf)
            .Except(Directory.GetFiles(WireFixtureDirectory, "*.bin").Select(f => Path.GetFileNameWithoutExtension(f)!));
        Assert.True(
            !missing.Any(),
            $"{string.Join(" ", missing)}: make them with dotnet run --project tests/Fuzz.Tests -- --wire "
                + "tests/Messages.Tests/Fixtures/wire");
    }

    [Fact]
    public void Rejects_an_oversized_nested_length_without_a_large_allocation()
    {
        // The nested block declares a length of 2 GiB minus one byte and contains a string that declares a length of 1 GiB.
        byte[] malformed = [0x0A, 0xFF, 0xFF, 0xFF, 0xFF, 0x07, 0x0A, 0xFF, 0xFF, 0xFF, 0xFF, 0x03, 0x41];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<SerializationException>(() => _serializer.FromBinary(malformed, "j8"));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    [Slow]
    [Theory]
    [MemberData(nameof(FixtureManifests))]
    public void Oversized_length_at_any_offset_does_not_cause_a_large_allocation(string manifest)
    {
        var bytes = File.ReadAllBytes(Path.Combine(WireFixtureDirectory, manifest + ".bin"));
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            // Insert a varint of up to 2^31 - 1 at a random offset, optionally replacing the byte at that offset.
            var offset = random.Next(bytes.Length + 1);
            byte[] malformed =
            [
                .. bytes[..offset], 0xFF, 0xFF, 0xFF, 0xFF, (byte)random.Next(1, 8),
                .. bytes[Math.Min(bytes.Length, offset + random.Next(2))..],
            ];
            var before = GC.GetAllocatedBytesForCurrentThread();
            try
            {
                _serializer.FromBinary(malformed, manifest);
            }
            catch (SerializationException)
            {
                // Rejecting the input is acceptable; only the allocation size is asserted.
            }

            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, (1 << 20) + (100 * malformed.Length));
        }
    }

    [Theory]
    [InlineData("0A05")]
    [InlineData("0A")]
    [InlineData("09010203")]
    [InlineData("0B")]
    [InlineData("FFFFFFFFFFFFFFFFFFFF01")]
    public void Rejects_truncated_or_malformed_fields(string hex) =>
        Assert.Throws<SerializationException>(() => _serializer.FromBinary(Convert.FromHexString(hex), "a1"));

    [Fact]
    public void Ignores_unknown_fields() =>
        Assert.Equal("x", ((NodeHello)_serializer.FromBinary([0x0A, 1, (byte)'x', 0x92, 0x7D, 2, 0xFF, 0xFF], "a1")).NodeId);

    [Fact]
    public void Manifests_are_stable()
    {
        // Existing journals and agents of other versions depend on these manifests. Add entries, but never change them.
        Assert.Equal("a1", _serializer.Manifest(new NodeHello()));
        Assert.Equal("a6", _serializer.Manifest(new LiveSample()));
        Assert.Equal("a7", _serializer.Manifest(new BlockOffered()));
        Assert.Equal("a8", _serializer.Manifest(new BlockAcked()));
        Assert.Equal("j1", _serializer.Manifest(new StateChanged()));
        Assert.Equal("j8", _serializer.Manifest(new BlockStored()));
        Assert.Equal("j10", _serializer.Manifest(new NodeSnapshot()));
    }

    [Fact]
    public void Throws_SerializationException_for_unknown_manifests_types_and_invalid_bytes()
    {
        Assert.Contains(
            "zz", Assert.Throws<SerializationException>(() => _serializer.FromBinary([], "zz")).Message, StringComparison.Ordinal);
        Assert.Throws<SerializationException>(() => _serializer.FromBinary([0xff, 0xff, 0xff], "a1"));
        Assert.Throws<SerializationException>(() => _serializer.Manifest("text"));
    }

    private static Google.Protobuf.Reflection.MessageDescriptor GetDescriptor(Type type) =>
        (Google.Protobuf.Reflection.MessageDescriptor)type.GetProperty(
            "Descriptor", BindingFlags.Public | BindingFlags.Static)!.GetValue(null)!;
}
