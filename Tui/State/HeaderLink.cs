namespace ClusterMonitor.Tui.State;

/// <summary>A tab, sub-tab or breadcrumb segment that opens a view when it is clicked.</summary>
internal readonly record struct HeaderLink(Rect Area, string ViewName, Action<AppState, string> Open);
