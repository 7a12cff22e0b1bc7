using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Trust;

/// <summary>
/// Renews certificates for peers that have one, and tells a new seed which database it shares. Their identity comes from the link, not from
/// the message.
/// </summary>
internal sealed class CertificateRenewalHandler : ReceiveActor
{
    /// <param name="store">The address of the database that all seeds share; empty: each has its own.</param>
    public CertificateRenewalHandler(ICertificateIssuer desk, string store)
    {
        Receive<CertificateWanted>(wanted =>
        {
            if (PeerLinks.Of(Context.System).Who(Sender.Path.Address) is { } peer)
            {
                desk.RenewAsync(peer, wanted).PipeTo(Sender, Self, null, e => new CertificateIssued { Refusal = e.Message });
            }
            else
            {
                Sender.Tell(new CertificateIssued { Refusal = "this seed can't identify the sender" }, Self);
            }
        });

        // It has a password. Only the messages of seeds come here unchecked, and others may not send this one.
        Receive<StoreWanted>(
            _ => Sender.Tell(new StoreGiven { Store = store }, Self),
            _ => PeerLinks.Of(Context.System).Who(Sender.Path.Address)?.Role == PeerRoles.Seed);
    }
}
