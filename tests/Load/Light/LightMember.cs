using Akka.Actor;
using ClusterMonitor.Hosting.Settings;
using Google.Protobuf;

namespace ClusterMonitor.Load.Light;

/// <summary>Speaks the Akka.Cluster protocol: joins a cluster, confirms gossip and answers heartbeats.</summary>
/// <param name="associate">Opens an association to another actor system of the seed, and calls back when it is ready.</param>
internal sealed class LightMember(WireMember self, Address seed, Action<Address, Action<LightAssociation>> associate)
{
    public const int SerializerId = 5;

    private const string DaemonPath = "/system/cluster/core/daemon";
    private const string HeartbeatReceiverPath = "/system/cluster/heartbeatReceiver";
    private const string GossipEnvelopeManifest = "Akka.Cluster.GossipEnvelope, Akka.Cluster";
    private const string GossipStatusManifest = "Akka.Cluster.GossipStatus, Akka.Cluster";
    private const string InitJoinManifest = "Akka.Cluster.InternalClusterAction+InitJoin, Akka.Cluster";
    private const string InitJoinAckManifest = "Akka.Cluster.InternalClusterAction+InitJoinAck, Akka.Cluster";
    private const string JoinManifest = "Akka.Cluster.InternalClusterAction+Join, Akka.Cluster";
    private const string WelcomeManifest = "Akka.Cluster.InternalClusterAction+Welcome, Akka.Cluster";

    private WireGossipStatus _status = new() { From = self };

    public bool HasJoined { get; private set; }

    /// <summary>Gets a value indicating whether the agent is in an additional cluster, and so watches its aggregate remotely.</summary>
    public bool IsInOtherCluster { get; private set; }

    public void RequestJoin(LightAssociation association) => association.Select(
        seed, DaemonPath, DaemonPath + "/joinSeedNodeProcess-1", LightAssociation.CreatePayload(SerializerId, InitJoinManifest));

    public void Handle(LightAssociation association, WirePayload payload, string sender)
    {
        switch (payload.Manifest)
        {
            case InitJoinAckManifest:
                var cluster = Address.Parse(LightAssociation.FormatRoot(WireAddress.Parser.ParseFrom(payload.Message)));
                IsInOtherCluster = !cluster.Equals(seed);
                associate(cluster, ready => Join(ready, cluster));
                break;
            case WelcomeManifest:
                var welcome = WireWelcome.Parser.ParseFrom(payload.Message);
                HasJoined = true;
                ConfirmGossip(association, sender, welcome.From, welcome.Gossip);
                break;
            case GossipEnvelopeManifest:
                var envelope = WireGossipEnvelope.Parser.ParseFrom(payload.Message);
                ConfirmGossip(association, sender, envelope.From, envelope.Gossip);
                break;
            case GossipStatusManifest when WireGossipStatus.Parser.ParseFrom(payload.Message).Version != _status.Version:
                association.Tell(sender, DaemonPath, LightAssociation.CreatePayload(SerializerId, GossipStatusManifest, _status));
                break;
            case "HB":
                var response = WireHeartbeat.Parser.ParseFrom(payload.Message);
                response.From = self.ToByteString();
                association.Tell(sender, HeartbeatReceiverPath, LightAssociation.CreatePayload(SerializerId, "HBR", response));
                break;
        }
    }

    private void Join(LightAssociation association, Address cluster)
    {
        var join = new WireJoin { Member = self, Roles = { AkkaConfig.AgentRole } };
        association.Select(cluster, DaemonPath, DaemonPath, LightAssociation.CreatePayload(SerializerId, JoinManifest, join));
    }

    /// <summary>Like Akka, answers only if the sender does not know yet that this member has seen the version.</summary>
    private void ConfirmGossip(LightAssociation association, string daemon, WireMember from, WireGossip gossip)
    {
        var index = gossip.Addresses.IndexOf(self);
        gossip.Overview ??= new WireGossip.Types.Overview();
        _status = new WireGossipStatus { From = self, Hashes = { gossip.Hashes }, Version = gossip.Version };
        if (index < 0 || gossip.Overview.Seen.Contains(index))
        {
            return;
        }

        gossip.Overview.Seen.Add(index);
        var envelope = new WireGossipEnvelope { From = self, To = from, Gossip = gossip };
        association.Tell(daemon, DaemonPath, LightAssociation.CreatePayload(SerializerId, GossipEnvelopeManifest, envelope));
    }
}
