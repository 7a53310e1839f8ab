import '../../zkp_nb/views/card.css';
import '../../zkp_nb/views/static/panel.css';
import './base.css';
import './marks.css';
