using System.Text.Json.Nodes;
using ClusterMonitor.Tui.Commands.Access;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

internal sealed class TokenForm : Form
{
    private const string SecretNotice = "The command contains a secret token.";
    private const string Fleet = "fleet";
    private const string EphemeralFleet = "ephemeral fleet";
    private const string Kubernetes = "Kubernetes";
    private const string EphemeralKubernetes = "ephemeral Kubernetes";

    private readonly FormField _showOptions =
        FormField.CreateCheckBox("More options", false, "Space shows the role, lifetime and other options; c copies the command");
    private readonly FormField _role;
    private readonly FormField _lifetime;
    private readonly FormField _namePattern;
    private readonly FormField _cluster;
    private readonly FormField _pool;
    private readonly FormField _allowLogs;
    private readonly FormField _address;

    private string? _joinCommand;
    private bool _isLocalOnly;

    /// <summary>The seed's remote-agents entry, or null if it has not been loaded.</summary>
    private ConfigItem? _listener;

    public TokenForm(AppState state)
    {
        Func<bool> isCollapsed = () => !_showOptions.IsChecked;
        _role = state.IsAdmin == false
            ? new FormField("Role", "agent", "Space selects agent (monitored node) or dashboard (viewer)")
            {
                Options = ["agent", "dashboard"],
                IsCollapsed = isCollapsed,
            }
            : new FormField("Role", "agent", "Space selects agent, dashboard, a reusable fleet token or Kubernetes")
            {
                Options = ["agent", "dashboard", Fleet, EphemeralFleet, Kubernetes, EphemeralKubernetes],
                IsCollapsed = isCollapsed,
            };
        _lifetime = new FormField("Expires in", "1h", "Lifetime of the single-use token, such as 10m, 1h or 7d")
        {
            IsApplicable = () => !IsFleet,
            IsCollapsed = isCollapsed,
        };
        _namePattern = new FormField("Name", "*", "Pattern that the name must match, such as * or web-*")
        {
            IsApplicable = () => !IsKubernetes,
            IsCollapsed = isCollapsed,
        };
        _cluster = new FormField("Cluster", "", "A name such as prod, which becomes the prefix of its node names")
        {
            IsApplicable = () => IsKubernetes,
            IsCollapsed = isCollapsed,
        };
        _pool = new FormField("Pool", "", "An alert fires when no node in the pool is reporting")
        {
            Default = "the name pattern",
            IsApplicable = () => IsEphemeral,
            IsCollapsed = isCollapsed,
        };
        _allowLogs = new FormField("Allow logs", FormField.Off, "Lets operators read logs. Requires Linux")
        {
            IsCheckBox = true,
            IsApplicable = () => _role.Text != "dashboard" && !IsKubernetes,
            IsCollapsed = isCollapsed,
        };
        _isLocalOnly = HostAddress.IsLoopback(state.LiveFleet.Seed.Address);
        _address = new FormField("Seed address", "", "The DNS name, IP address or https:// URL at which others reach the seed")
        {
            Default = "local connections only",
            IsApplicable = () => (_isLocalOnly || _listener is not null) && GetRemoteAccessBlocker(state) is null,
            IsCollapsed = () => !_isLocalOnly && isCollapsed(),
        };
        Fields = [_showOptions, _role, _lifetime, _namePattern, _cluster, _pool, _allowLogs, _address];
        foreach (var input in Fields.Where(input => input != _showOptions))
        {
            input.OnEdited = () => ClearJoinCommand(state);
        }

        FieldToFocus = _address.IsApplicable() ? _address : null;
        Actions =
        [
            new FormAction("Create command", CreateToken)
            {
                GetDescription = () => _joinCommand is null ? "create the command" : "create another command, for another host",
            },
            new FormAction("Copy", CopyJoinCommand) { ShortcutKeys = "c" },
            new FormAction("List tokens", TokenListForm.Open),
        ];
        Message = CreateInitialMessage(state);
    }

    public override string Title => "Add node";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private bool IsFleet => _role.Text is Fleet or EphemeralFleet || IsKubernetes;

    private bool IsEphemeral => _role.Text is EphemeralFleet or EphemeralKubernetes;

    private bool IsKubernetes => _role.Text is Kubernetes or EphemeralKubernetes;

    /// <summary>Opens the form with a command for one agent, unless the seed must first be made reachable from other hosts.</summary>
    public static void Open(AppState state)
    {
        var form = new TokenForm(state);
        state.Form = form;
        if (!form._isLocalOnly)
        {
            form.CreateToken(state);
        }
    }

    public override IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_isLocalOnly && _listener is null)
        {
            var request = new GetConfig { Kind = EnrollmentCommands.ListenersKind, Name = EnrollmentCommands.RemoteAgents };
            yield return new SeedRequest("remote agents", request, response =>
            {
                if (response is ConfigItem item)
                {
                    var hadAddressField = _address.IsApplicable();
                    _listener = item;

                    // A stored entry replaces the default one, which is disabled, instead of inheriting from it.
                    var body = ConfigValueText.ParseBody(item.Body);
                    _isLocalOnly &= !body.IsEnabled();
                    if (!_isLocalOnly)
                    {
                        _address.Default = ConfigValueText.Format(body.Find(["address"]));
                    }

                    if (hadAddressField && !(_isLocalOnly && _address.IsApplicable()))
                    {
                        FieldToFocus = _showOptions;
                    }

                    if (Message.IsSuccess is null)
                    {
                        Message = CreateInitialMessage(state);
                    }

                    if (!_isLocalOnly && Message.IsSuccess is null && !_showOptions.IsChecked && _address.Text.Length == 0)
                    {
                        CreateToken(state);
                    }
                }
            })
            { Interval = TimeSpan.FromSeconds(5) };
        }
    }

    /// <summary>Returns what to do instead if this form cannot allow remote connections, or null if it can.</summary>
    private string? GetRemoteAccessBlocker(AppState state) =>
        _listener?.Source == ConfigItemSource.File ? "restart the seed with --host 0.0.0.0"
        : state.IsAdmin == false ? "ask an admin to allow remote agents"
        : null;

    private string FormatLocalOnlyNotice(AppState state) =>
        $"This seed accepts only local connections. To add another machine, {GetRemoteAccessBlocker(state) ?? "enter the seed address"}.";

    private FormMessage CreateInitialMessage(AppState state) =>
        new(_isLocalOnly ? $"{SecretNotice}\n{FormatLocalOnlyNotice(state)}" : SecretNotice);

    /// <summary>Prevents copying a command that no longer matches the displayed options.</summary>
    private void ClearJoinCommand(AppState state)
    {
        if (_joinCommand is not null)
        {
            _joinCommand = null;
            Message = CreateInitialMessage(state);
        }
    }

    private void CopyJoinCommand(AppState state)
    {
        state.PendingClipboardText = _joinCommand;
        Message = _joinCommand is null
            ? new FormMessage("create a command first", false)
            : new FormMessage(
                $"{Message.Text}\nSent to the terminal clipboard. If pasting fails, the terminal does not support clipboard access.", true);
    }

    private void CreateToken(AppState state)
    {
        var lifetime = TimeSpan.Zero;
        if (!IsFleet && (!Hocon.HoconUnits.TryDuration(_lifetime.Text.Trim(), out lifetime) || lifetime <= TimeSpan.Zero))
        {
            Message = new FormMessage($"invalid duration \"{_lifetime.Text}\"; expected a value such as 10m, 1h or 7d", false);
            return;
        }

        var cluster = IsKubernetes ? _cluster.Text.Trim() : null;
        if (cluster is not null && KubernetesSetup.ValidateClusterName(cluster) is { } clusterError)
        {
            _cluster.Error = clusterError;
            ShowFieldErrors();
            return;
        }

        var request = new CreateJoinToken
        {
            Role = IsFleet ? "agent" : _role.Text,
            ForMs = (long)lifetime.TotalMilliseconds,
            Names = cluster is null ? _namePattern.Text.Trim() : KubernetesSetup.GetNamePattern(cluster),
            Fleet = IsFleet,
            Ephemeral = IsEphemeral,
            Pool = IsEphemeral ? _pool.Text.Trim() : "",
        };
        Message = new FormMessage("waiting for a response from the seed");
        if (!_address.IsApplicable() || _address.Text.Trim().Length == 0)
        {
            RequestToken(state, request, cluster);
            return;
        }

        var allowRemoteAgents = new PutConfig
        {
            Kind = EnrollmentCommands.ListenersKind,
            Name = EnrollmentCommands.RemoteAgents,
            Body = new JsonObject { ["address"] = _address.Text.Trim() }.ToJsonString(),
        };
        state.Send(state.WithUser(allowRemoteAgents), response =>
        {
            if (response is ConfigResult)
            {
                RequestToken(state, request, cluster);
            }
            else if (response is QueryRefused { Field: "address" } rejection)
            {
                _address.Error = ConfigFields.GetFieldError(rejection);
                ShowFieldErrors();
            }
            else
            {
                ShowError(response);
            }
        });
    }

    private void RequestToken(AppState state, CreateJoinToken request, string? cluster) => state.Send(state.WithUser(request), response =>
    {
        if (response is not CommandSucceeded done)
        {
            ShowError(response);
            return;
        }

        var hasAddress = _address.IsApplicable() && _address.Text.Trim().Length > 0;
        if (JoinResponse.Read(done) is not { } result)
        {
            Message = new FormMessage(JoinCommand.InvalidMessage, false);
            return;
        }

        var (join, isLoopback) = (result.Command, result.IsLoopback);
        string[] notes = (isLoopback, hasAddress) switch
        {
            (true, true) => [.. result.Notes, "The seed failed to listen on all interfaces; see its log."],
            (true, false) => [.. result.Notes, FormatLocalOnlyNotice(state)],
            (false, true) when !join.Seed.IsTunnel =>
                [.. result.Notes, "The seed now accepts remote connections. Allow its TCP port in the firewall."],
            _ => [.. result.Notes],
        };
        var allowLogs = _allowLogs.IsApplicable() && _allowLogs.IsChecked;
        _joinCommand = allowLogs ? $"sudo {join.FormatForShell()} --allow-logs" : join.FormatForShell();
        var lifetime = ConfigBlock.FormatDuration(TimeSpan.FromMilliseconds(request.ForMs));
        var validity = request.Fleet ? "" : $" It works once and expires in {lifetime}.";
        string[] instructions = [$"Run this on {(isLoopback ? "the seed's host" : "the new host")}.{validity}"];
        if (cluster is not null)
        {
            instructions = [];
            _joinCommand = string.Join('\n', KubernetesSetup.FormatCommands(cluster, join));
            notes = KubernetesSetup.ConvertNotes(notes);
        }
        else if (InstallCommand.Format(done, join) is { } installCommand)
        {
            instructions = [InstallCommand.Instruction + validity];
            notes = [.. notes, InstallCommand.JoinIntroduction, _joinCommand];
            _joinCommand = allowLogs ? $"{installCommand} -s -- --allow-logs" : installCommand;
        }

        Message = new FormMessage(string.Join('\n', [.. instructions, _joinCommand, .. notes]), !(isLoopback && hasAddress));
    });

    private void ShowError(object response) =>
        Message = new FormMessage((response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage, false);
}
