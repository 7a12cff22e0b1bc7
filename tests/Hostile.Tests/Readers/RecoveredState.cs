using ClusterMonitor.Messages;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;
using Google.Protobuf;

namespace Hostile;

/// <summary>A row that can be read but says what no seed would have written: taken in by what recovers from it.</summary>
internal sealed class RecoveredState : IHostileInput
{
    private readonly MonitorSerializer _serializer = new(null!);
    private readonly JournalRows _rows = new();

    public string Name => "state";

    public IEnumerable<byte[]> Proper() => _rows.Proper().Where(row => JournalRows.Split(row).Manifest.StartsWith('j'));

    public void Read(byte[] bytes)
    {
        var (manifest, payload) = JournalRows.Split(bytes);
        switch (_serializer.FromBinary(payload, manifest))
        {
            case BlockStored stored:
                Node().Apply(stored, 1);
                break;
            case SchemaStored stored:
                Node().Apply(stored);
                break;
            case NodeSnapshot snapshot:
                var restored = Node();
                restored.Restore(snapshot, 0);
                restored.ToSnapshot();
                break;
            case MembershipSnapshot snapshot:
                var book = new MembershipState();
                book.Load(snapshot);
                book.ToSnapshot(0);
                break;
            case IMessage e and (StateChanged or NodeRegistered or ClaimRefused or SeedWatched or MaintenanceSet or NodeForgotten):
                new MembershipState().Apply(e);
                break;
            default:
                break;
        }
    }

    public bool IsRefusal(Exception e) => e is System.Runtime.Serialization.SerializationException or InvalidDataException;

    private static NodeState Node() => new(32, new SchemaPool());
}
