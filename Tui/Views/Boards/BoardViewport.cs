namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Tracks which panels of a board are selected, folded, enlarged and on the screen.</summary>
internal sealed class BoardViewport
{
    private const int MinPartialHeight = 5;

    private readonly HashSet<int> _toggledHeadings = [];
    private IReadOnlyList<BoardPanel> _panels = [];
    private List<PanelSlot> _slots = [];
    private List<PanelSlot> _shown = [];
    private Rect _area;
    private int _scroll;

    public int SelectedIndex { get; private set; }

    public BoardPanel? SelectedPanel => _panels.ElementAtOrDefault(SelectedIndex);

    public bool IsEnlarged { get; set; }

    /// <summary>Gets the panels that need data, as of the last call to <see cref="Arrange"/>.</summary>
    public IEnumerable<int> VisibleIndexes => _shown.Select(slot => slot.Index)
        .Where(index => index < _panels.Count && _panels[index].Type != BoardFormat.Heading)
        .Take(BoardFormat.MaxPanelsPerRequest);

    public bool IsFolded(int index) => _panels[index].Folded != _toggledHeadings.Contains(index);

    public void SetPanels(IReadOnlyList<BoardPanel> panels)
    {
        _panels = panels;
        UpdateSlots();
        Select(SelectedIndex);
    }

    /// <summary>Selects a panel, or the closest one before it if it is folded away or no longer exists.</summary>
    public void Select(int index)
    {
        SelectedIndex = _slots.FindLast(slot => slot.Index <= index).Index;
        IsEnlarged &= SelectedPanel?.Type != BoardFormat.Heading;
    }

    public void SelectNext(int offset)
    {
        var position = _slots.FindIndex(slot => slot.Index == SelectedIndex) + offset;
        if (position >= 0 && position < _slots.Count)
        {
            Select(_slots[position].Index);
        }
    }

    public void SelectRow(int direction)
    {
        var current = _slots.Find(slot => slot.Index == SelectedIndex).Area;
        Select(_slots.Where(slot => Math.Sign(slot.Area.Y - current.Y) == direction)
            .OrderBy(slot => Math.Abs(slot.Area.Y - current.Y)).ThenBy(slot => Math.Abs(slot.Area.X - current.X))
            .Select(slot => slot.Index).FirstOrDefault(SelectedIndex));
    }

    /// <summary>Selects the panel at a screen position, or activates it if it is already selected.</summary>
    public void Click(int x, int y)
    {
        var index = _slots.Where(slot => slot.Area.Contains(x, y - _area.Y + _scroll)).Select(slot => slot.Index).FirstOrDefault(-1);
        if (IsEnlarged || index == SelectedIndex)
        {
            Activate();
        }
        else if (index >= 0)
        {
            Select(index);
        }
    }

    /// <summary>Toggles whether the selected panel is enlarged, or the selected heading is folded.</summary>
    public void Activate()
    {
        if (SelectedPanel?.Type != BoardFormat.Heading)
        {
            IsEnlarged = !IsEnlarged;
            return;
        }

        _toggledHeadings.SymmetricExceptWith([SelectedIndex]);
        UpdateSlots();
    }

    /// <summary>Scrolls the selection into view, and returns the panels that fit with their screen positions.</summary>
    public List<PanelSlot> Arrange(Rect area)
    {
        _area = area;
        UpdateSlots();
        var current = _slots.Find(slot => slot.Index == SelectedIndex);

        // Scroll by whole rows, because a panel cannot be drawn without its top.
        _scroll = _slots.Select(slot => slot.Area.Y).FirstOrDefault(
            y => y >= Math.Min(_scroll, current.Area.Y) && y >= Math.Min(current.Area.Y, current.Area.Bottom - area.Height));
        var fitting = _slots.Where(slot => slot.Area.Y >= _scroll)
            .Where(slot => slot.Area.Y - _scroll + Math.Min(slot.Area.Height, MinPartialHeight) <= area.Height)
            .Select(slot => slot with { Area = slot.Area with { Y = area.Y + slot.Area.Y - _scroll } });
        _shown = IsEnlarged ? [current with { Area = area }] : [.. fitting];
        return _shown;
    }

    // The area is empty until the first frame is drawn.
    private void UpdateSlots() => _slots = BoardLayout.Arrange(_panels, Math.Max(1, _area.Width), IsFolded);
}
