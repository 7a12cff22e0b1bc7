using ClusterMonitor.Messages;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History;
using Google.Protobuf;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>
/// Fuzzes state recovery with journal rows that deserialize successfully but contain values that a seed would never write.
/// </summary>
internal sealed class StateRecoveryFuzzTarget : IFuzzTarget
{
    private readonly MonitorSerializer _serializer = new(null!);
    private readonly JournalRowFuzzTarget _rowTarget = new();

    public string Name => "state";

    public IEnumerable<byte[]> GetValidInputs() =>
        _rowTarget.GetValidInputs().Where(row => JournalRowFuzzTarget.Split(row).Manifest.StartsWith('j'));

    public void Read(byte[] bytes)
    {
        var (manifest, payload) = JournalRowFuzzTarget.Split(bytes);
        switch (_serializer.FromBinary(payload, manifest))
        {
            case BlockStored stored:
                CreateNodeState().Apply(stored, 1);
                break;
            case SchemaStored stored:
                CreateNodeState().Apply(stored, 1);
                break;
            case NodeSnapshot snapshot:
                var restored = CreateNodeState();
                restored.Restore(snapshot, 0);
                restored.ToSnapshot();
                break;
            case MembershipSnapshot snapshot:
                var membership = new MembershipState();
                membership.Load(snapshot);
                membership.ToSnapshot(0);
                break;
            case IMessage e and (StateChanged or NodeRegistered or AdmissionRejected or SeedLivenessMarker or MaintenanceSet
                or NodeForgotten):
                new MembershipState().Apply(e);
                break;
            default:
                break;
        }
    }

    public bool IsExpectedException(Exception e) => e is System.Runtime.Serialization.SerializationException or InvalidDataException;

    private static NodeState CreateNodeState() => new(32, new SchemaPool());
}
