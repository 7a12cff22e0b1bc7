using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Lists and revokes access and reads the audit log in the data directory, so that a leaked credential can be revoked before the seed
/// starts. An instance serves one command.
/// </summary>
internal sealed class StoppedSeed : IStoppedSeed
{
    private static readonly Caller LocalOperator = new(LocalCertificateManager.OperatorName, Role.Admin, "local");

    private bool? _usesDataDirectory;

    public async Task<object?> TryAnswerAsync(CommandInvocation run, object request)
    {
        _usesDataDirectory ??= await ShouldUseDataDirectoryAsync(run).ConfigureAwait(false);
        if (!_usesDataDirectory.Value)
        {
            return null;
        }

        return request switch
        {
            ListJoinTokens => OpenEnrollment(run).ListTokens(),
            ListCertificates => OpenEnrollment(run).ListCertificates(),
            RevokeJoinToken revoke => await RevokeAsync(run, revoke).ConfigureAwait(false),
            RevokeCertificate revoke => await RevokeAsync(run, revoke).ConfigureAwait(false),
            ListConfig list => OpenAccountEntries(run).List(list.Kind),
            DeleteConfig delete => Delete(run, delete),
            AuditQuery query => ReadAuditLog(run, query),
            _ => throw new ArgumentException($"{request.GetType().Name} requires a running seed", nameof(request)),
        };
    }

    private static async Task<bool> ShouldUseDataDirectoryAsync(CommandInvocation run)
    {
        var folder = run.GetDataFolder();
        if (!run.Settings.IsDefault(SeedLocator.AddressKey) || !IsStopped(folder))
        {
            return false;
        }

        // A running seed is preferred, because a change in this directory does not reach the other seeds until this one starts.
        var hasOtherSeeds = SeedRosterStore.Read(folder.DashboardSeedListFile).Seeds.Length > 1;
        if (hasOtherSeeds && await CanReachAnySeedAsync(run).ConfigureAwait(false))
        {
            return false;
        }

        run.Context.WriteError($"the seed is not running; using its data in {folder.Path}");
        if (hasOtherSeeds)
        {
            run.Context.WriteError("warning: no other seed responds; start this seed to apply a change to all of them");
        }

        return true;
    }

    private static bool IsStopped(DataFolder folder)
    {
        try
        {
            return PathProbe.DirectoryExists(folder.SeedDirectory) && !SeedLock.IsHeld(folder);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or UserError { InnerException: UnauthorizedAccessException })
        {
            // Members of the service's group cannot open the seed's files, but have a certificate to send requests.
            return false;
        }
    }

    private static async Task<bool> CanReachAnySeedAsync(CommandInvocation run)
    {
        try
        {
            await AccessCommands.AskAsync<SeedList>(run, new SeedListQuery()).ConfigureAwait(false);
            return true;
        }
        catch (UserError e)
        {
            run.Context.WriteError(e.Message);
            return false;
        }
    }

    private static async Task<CommandSucceeded> RevokeAsync(CommandInvocation run, RevokeJoinToken request)
    {
        var message = await OpenEnrollment(run).RevokeTokenAsync(request.Id).ConfigureAwait(false);
        Audit(run, request, isAdminOnly: false);
        return new CommandSucceeded { Text = message };
    }

    private static async Task<CommandSucceeded> RevokeAsync(CommandInvocation run, RevokeCertificate request)
    {
        var enrollment = OpenEnrollment(run);
        var revoked = await enrollment.RevokeCertificatesAsync(request.NameOrSerial, request.Force).ConfigureAwait(false);
        Audit(run, request, isAdminOnly: false);
        return new CommandSucceeded { Text = string.Join('\n', enrollment.DescribeRevocation(revoked)) };
    }

    private static ConfigResult Delete(CommandInvocation run, DeleteConfig request)
    {
        var result = OpenAccountEntries(run).Delete(request, LocalOperator);
        Audit(run, request, isAdminOnly: true);
        return result;
    }

    private static AuditPage ReadAuditLog(CommandInvocation run, AuditQuery query)
    {
        if (AuditActionFilter.GetError(query.Action) is { } error)
        {
            throw new UsageError(error);
        }

        var renames = AssignedNames.From(run.ReadConfig()).History;
        return new AuditStore(run.OpenControlDatabase()).Query(query, includeAdminOnly: true, renames);
    }

    private static void Audit(CommandInvocation run, IMessage request, bool isAdminOnly)
    {
        if (RequestCatalog.Find(request)!.Describe(request) is { } auditEvent)
        {
            run.Audit(auditEvent with { IsAdminOnly = isAdminOnly });
        }
    }

    private static EnrollmentManager OpenEnrollment(CommandInvocation run) => new(
        run.GetDataFolder(),
        JoinSeedCommand.ApplySavedSettings(run.GetDataFolder(), run.Settings),
        run.OpenEnrollmentStore(),
        run.Context.Time);

    private static ConfigService OpenAccountEntries(CommandInvocation run)
    {
        var (accounts, time) = (run.OpenAccounts(), run.Context.Time);
        accounts.Store.Refresh();
        accounts.Unconfirmed = UnconfirmedAccess.Read(run.GetDataFolder());
        IConfigKind[] kinds = [new UserKind(accounts, time), new TokenKind(accounts, time), new SecondFactorKind(accounts)];
        return new ConfigService(kinds, accounts.Store, time);
    }
}
