using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Renews peer certificates and provides the shared database address to joining seeds. The peer identity is taken from the link, not from
/// the message.
/// </summary>
internal sealed class CertificateRenewalHandler : ReceiveActor
{
    /// <param name="databaseAddress">The address of the shared database, or an empty string if each seed has its own database.</param>
    public CertificateRenewalHandler(ICertificateIssuer issuer, string databaseAddress)
    {
        Receive<CertificateRenewalRequest>(request =>
        {
            if (PeerLinkManager.Get(Context.System).GetPeer(Sender.Path.Address) is { } peer)
            {
                issuer.RenewAsync(peer, request).PipeTo(Sender, Self, null, e => new CertificateIssued { Refusal = e.Message });
            }
            else
            {
                Sender.Tell(new CertificateIssued { Refusal = "cannot identify the sender" }, Self);
            }
        });

        // The address contains the database password, so only seeds are allowed to request it.
        Receive<StoreRequest>(
            _ => Sender.Tell(new StoreResponse { Store = databaseAddress }, Self),
            _ => PeerLinkManager.Get(Context.System).GetPeer(Sender.Path.Address)?.Role == PeerRoles.Seed);
    }
}
